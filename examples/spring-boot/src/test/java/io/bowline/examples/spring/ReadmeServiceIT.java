// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalPostgres;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Spring service of the README as it stands, on an empty Kafka and PostgreSQL. */
@Tag("contract")
final class ReadmeServiceIT {
  @TempDir private Path folder;

  @Test
  void theSampleBillsItsOrderWithOnlyADataSourceAdded() throws IOException, SQLException {
    String readme = Files.readString(Path.of("../../README.md"));
    String section = readme.substring(readme.indexOf("## With Spring Boot"));
    Path source = Files.writeString(folder.resolve("Shop.java"), firstBlock(section, "java"));
    assertEquals(
        0,
        ToolProvider.getSystemJavaCompiler()
            .run(
                null,
                null,
                null,
                "-proc:none",
                "-parameters",
                "-cp",
                classPath(),
                "-d",
                folder.toString(),
                source.toString()));
    try (BrokerServer database = LocalPostgres.startNew();
        BrokerServer kafka = LocalKafka.startNew()) {
      Files.writeString(
          folder.resolve("application.properties"),
          firstBlock(section, "properties").replace("kafka://localhost:9092", kafka.address())
              + "spring.datasource.url="
              + database.address());
      Process service = startService();
      try (Connection connection = DriverManager.getConnection(database.address())) {
        for (String line : List.of("Started Shop", "Billed ")) {
          Patience.until(
              "it logs " + line, () -> !service.isAlive() || log().contains(line), this::log);
          assertTrue(service.isAlive(), this::log);
        }
        Patience.until("the invoice is committed", () -> hasInvoice(connection), this::log);
      } finally {
        service.destroyForcibly().onExit().join();
      }
    }
  }

  private static String firstBlock(String page, String language) {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(page)
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  /** Without the reference service, its migrations, its web server and its logins. */
  private String classPath() {
    Path own = Path.of("target").toAbsolutePath();
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(
            entry ->
                !Path.of(entry).toAbsolutePath().startsWith(own)
                    && !entry.matches(".*(flyway|tomcat|webmvc|servlet|security)[^/]*"))
        .collect(Collectors.joining(File.pathSeparator, folder + File.pathSeparator, ""));
  }

  private Process startService() throws IOException {
    JavaCommand command = JavaCommand.of(classPath(), "shop.Shop", List.of()).maxHeap("256m");
    return new ProcessBuilder(command.toList(folder.resolve("arguments")))
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve("log").toFile())
        .start();
  }

  private String log() {
    try {
      return new String(Files.readAllBytes(folder.resolve("log")), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  private static boolean hasInvoice(Connection connection) {
    try (Statement query = connection.createStatement();
        ResultSet rows =
            query.executeQuery(
                "select 1 from invoice join purchase on purchase.id = purchase_id")) {
      return rows.next();
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }
}
