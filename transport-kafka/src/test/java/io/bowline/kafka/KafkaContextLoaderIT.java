// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** In a JVM of its own, since the JDK and the client keep what they have loaded once. */
final class KafkaContextLoaderIT {
  @Test
  void aThreadWhoseContextClassLoaderKnowsOnlyTheJdkSendsAndReceives(@TempDir Path folder)
      throws Exception {
    Path output = folder.resolve("output");
    JavaCommand command =
        JavaCommand.of(Service.class, Servers.kafka().address(), "loader-" + UUID.randomUUID());
    Process service =
        new ProcessBuilder(command.toList())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Patience.until("the service has ended", () -> !service.isAlive());
    } finally {
      service.destroyForcibly();
    }

    String said = Files.readString(output);
    assertTrue(said.contains("Received beans"), said);
  }

  static final class Service {
    public static void main(String[] arguments) {
      Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
      String topic = arguments[1];
      CompletableFuture<String> received = new CompletableFuture<>();
      try (Bowline bowline = Patience.connect(arguments[0])) {
        bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
        bowline.consumer(topic, topic).start(message -> received.complete(message.text()));
        bowline.producer("shop").open().send(Message.to(topic).text("beans")).join();
        System.out.println("Received " + received.join());
      }
    }
  }
}
