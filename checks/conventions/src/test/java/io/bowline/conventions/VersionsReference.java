// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The versions of libraries that Bowline is built and tested with.
 *
 * @param pom the parent POM
 * @param longTier the script that also runs tests with other versions
 */
record VersionsReference(SourceFile pom, SourceFile longTier) {
  /** The parent POM has only its version, so that Spring Boot chooses it in the example. */
  private static final String MONGODB = "org.mongodb:mongodb-driver-sync";

  private static final List<String> LIBRARIES =
      List.of(
          "org.apache.kafka:kafka-clients",
          "com.rabbitmq:amqp-client",
          "org.apache.rocketmq:rocketmq-client-java",
          "org.postgresql:postgresql",
          "org.mariadb.jdbc:mariadb-java-client",
          "com.mysql:mysql-connector-j",
          "com.h2database:h2",
          MONGODB,
          "io.lettuce:lettuce-core",
          "org.apache.curator:curator-framework",
          "tools.jackson.core:jackson-databind",
          "com.fasterxml.jackson.core:jackson-databind",
          "io.micrometer:micrometer-core",
          "org.slf4j:slf4j-api");

  String libraries() {
    return Markdown.table(
        List.of("Library", "Built and tested with", "Also tested with"),
        LIBRARIES.stream().map(this::row));
  }

  private List<String> row(String library) {
    String coordinates = library.replace(":", "</groupId>\\s*<artifactId>");
    String property =
        library.equals(MONGODB)
            ? "mongodb.version"
            : found(pom, coordinates + "</artifactId>\\s*<version>\\$\\{(.*)}");
    return List.of(
        Markdown.code(library),
        property(pom, property),
        found(longTier, "with_client " + library + ":(\\S+)"));
  }

  /** From the POM of the starter, and that of the module which runs its tests on Boot 4. */
  String springBoot(SourceFile starter, SourceFile boot4) {
    return "The starter is tested with Spring Boot %s, %s and %s.\n"
        .formatted(
            property(starter, "spring-boot.version"),
            found(longTier, "-Dboot-4.version=(\\S+)"),
            property(boot4, "boot-4.version"));
  }

  private static String property(SourceFile pom, String name) {
    return found(pom, "<" + name + ">(.*)</");
  }

  private static String found(SourceFile file, String pattern) {
    List<String> all =
        Pattern.compile(pattern)
            .matcher(file.text())
            .results()
            .map(one -> one.group(1))
            .distinct()
            .toList();
    return all.isEmpty() ? "–" : String.join(", ", all);
  }
}
