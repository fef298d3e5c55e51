// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import io.bowline.Bowline;
import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.testkit.servers.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The files and names of the service with one broker and one configuration. */
record ServiceInstallation(
    Path repositoryRoot, String broker, String brokerAddress, ServiceSettings settings) {
  private static final String MAIN_CLASS = "io.bowline.benchmarks.replica.Replica";

  /** Holds the configuration, the logs and the single delays. */
  Path folder() {
    return repositoryRoot.resolve("benchmarks/target/pauses/" + broker + "-" + settings.label());
  }

  private String topic() {
    return "orders-" + settings.label();
  }

  private String group() {
    return "billing-" + settings.label();
  }

  /** Writes the configuration, and returns the command that starts a replica. */
  List<String> install(String databaseAddress) throws IOException {
    Path yaml = Files.createDirectories(folder()).resolve("application.yaml");
    Files.writeString(
        yaml,
        settings
            .readYaml(repositoryRoot, broker)
            .replace("orders", topic())
            .replace("billing", group()));
    List<String> arguments = new ArrayList<>();
    arguments.add("--spring.config.location=file:" + yaml);
    arguments.add("--BROKER_ADDRESS=" + brokerAddress);
    arguments.add("--DATABASE_ADDRESS=" + databaseAddress);
    arguments.add("--shop.topic=" + topic());
    arguments.add("--shop.group=" + group());
    arguments.add("--logging.level.io.bowline=info");
    if (settings == ServiceSettings.SPRING_KAFKA) {
      arguments.add(
          "--spring.kafka.bootstrap-servers="
              + KafkaBenchmarkBroker.bootstrapServers(brokerAddress));
      arguments.add("--spring.kafka.consumer.auto-offset-reset=earliest");
    }
    return JavaCommand.of(readClassPath(), MAIN_CLASS, arguments)
        .maxHeap("512m")
        .options(List.of("-Xms256m", "-Drocketmq.log.root=" + folder()))
        .toList(folder().resolve("java-arguments"));
  }

  /** That of the Spring services, followed by this JVM's, which has the other two transports. */
  private String readClassPath() throws IOException {
    Path target = repositoryRoot.resolve("benchmarks/spring/target");
    return String.join(
        File.pathSeparator,
        target.resolve("classes").toString(),
        Files.readString(target.resolve("run.classpath")).strip(),
        System.getProperty("java.class.path"));
  }

  long countDeadLetters(Bowline bowline) {
    return bowline.admin().backlog(topic() + ".dead", group() + ".replay").messages();
  }
}
