// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.kafka;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kafka's transport and this codec as automatic modules. Needs their jars, which Maven builds. */
@Tag("long")
final class ModulePathIT {
  /** The jars that Maven gives a service. */
  private static final String JARS =
      "(bowline-(core|codec-kafka|transport-kafka)|kafka-clients|zstd-jni|lz4-java|snappy-java"
          + "|slf4j-api|jspecify|micrometer-(core|commons|observation))-\\d.*\\.jar";

  private static final String MODULE =
      """
      module shop {
        requires io.bowline.codec.kafka;
        requires io.bowline.core;
      }
      """;

  private static final String SHOP =
      """
      package shop;

      import io.bowline.Bowline;
      import io.bowline.codec.kafka.KafkaCodec;
      import io.bowline.consumer.Handler;
      import io.bowline.message.Message;
      import io.bowline.transport.TopicSpec;
      import java.time.Duration;
      import java.util.Map;
      import java.util.concurrent.CompletableFuture;
      import org.apache.kafka.common.serialization.LongDeserializer;
      import org.apache.kafka.common.serialization.LongSerializer;

      public class Shop {
        public static void main(String[] arguments) {
          String topic = arguments[1];
          KafkaCodec<Long> codec = KafkaCodec.configured(Map.of(
              "value.serializer", LongSerializer.class.getName(),
              "value.deserializer", LongDeserializer.class.getName()));
          var received = new CompletableFuture<Long>();
          try (var bowline = Bowline.at(arguments[0]).connectTimeout(Duration.ofMinutes(2)).connect()) {
            bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(topic));
            bowline.consumer(topic, topic)
                .start(Handler.typed(codec, (beans, message) -> received.complete(beans)));
            bowline.producer("shop").open().send(Message.to(topic).body(100L, codec)).join();
            System.out.println("Received " + received.join());
          }
        }
      }
      """;

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({"none, shop", "lz4, shop", "snappy, shop", "zstd, com.github.luben.zstd_jni"})
  void aModularProgramSendsAndReceives(String compression, String addedModule) throws Exception {
    Files.writeString(folder.resolve("module-info.java"), MODULE);
    Files.writeString(folder.resolve("Shop.java"), SHOP);
    String jars =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> new File(entry).getName().matches(JARS))
            .collect(joining(File.pathSeparator));
    run("javac", "-proc:none", "-p", jars, "-d", "classes", "module-info.java", "Shop.java");

    String said =
        run(
            "java",
            "--add-modules=" + addedModule,
            "--module-path=classes" + File.pathSeparator + jars,
            "--module=shop/shop.Shop",
            Servers.kafka().address() + "?compression.type=" + compression,
            "modular-" + UUID.randomUUID());

    assertTrue(said.contains("Received 100"), said);
  }

  private String run(String tool, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(Path.of(System.getProperty("java.home"), "bin", tool).toString());
    Path output = folder.resolve(tool + ".log");
    Process process =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Patience.until(tool + " has ended", () -> !process.isAlive());
    } finally {
      process.destroyForcibly();
    }
    String said = Files.readString(output);
    assertEquals(0, process.exitValue(), said);
    return said;
  }
}
