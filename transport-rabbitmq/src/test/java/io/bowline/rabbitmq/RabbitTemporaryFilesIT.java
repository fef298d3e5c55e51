// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.transport.TransportException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A consumer in a JVM that cannot write temporary files, as in a read-only container. */
final class RabbitTemporaryFilesIT {
  @AutoClose private final RabbitEnvironment env = new RabbitEnvironment();

  /** Starts a consumer with the defaults, and one without files. */
  static final class Service {
    public static void main(String[] arguments) {
      System.out.println("DEFAULT " + tryStart(arguments[0], arguments[1]));
      System.out.println("OFF " + tryStart(arguments[0] + "&prefetch.disk.mib=0", arguments[1]));
    }

    private static String tryStart(String address, String topic) {
      try (Bowline bowline = Patience.connect(address)) {
        bowline.consumer(topic, "g").start(_ -> {}).close();
        return "started";
      } catch (TransportException failure) {
        return failure.verdict() + " " + failure.getMessage();
      }
    }
  }

  @Test
  void itIsRefusedUnlessTheFilesAreTurnedOff(@TempDir Path folder) throws Exception {
    env.ensure(1);
    Path unwritable = Files.createFile(folder.resolve("file")).resolve("below");
    Path output = folder.resolve("output");
    JavaCommand command =
        JavaCommand.of(Service.class, env.server().address(), env.topic())
            .options(List.of("-Djava.io.tmpdir=" + unwritable));
    Process service =
        new ProcessBuilder(command.toList(folder.resolve("arguments")))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(service.waitFor(3 * Patience.limit().toMillis(), TimeUnit.MILLISECONDS));
    } finally {
      service.destroyForcibly();
    }

    String printed = Files.readString(output);
    assertEquals(0, service.exitValue(), printed);
    assertTrue(
        printed.lines().anyMatch(line -> line.matches("DEFAULT REFUSED .*java.io.tmpdir.*mib=0.*")),
        printed);
    assertTrue(printed.contains("OFF started"), printed);
  }
}
