// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.JavaCommand;
import io.bowline.testkit.servers.LocalPostgres;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the Spring service of the README as it stands, on an empty broker and PostgreSQL. Bowline
 * must log no warning.
 */
@Tag("contract")
final class ReadmeServiceIT {
  @TempDir private Path folder;

  @Test
  void theSampleBillsItsOrderWithOnlyADataSourceAdded() throws IOException, SQLException {
    assertBillsWithoutWarning("kafka");
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"rabbitmq", "rocketmq"})
  void onAnotherBrokerOnlyTheAddressChanges(String broker) throws IOException, SQLException {
    assertBillsWithoutWarning(broker);
  }

  private void assertBillsWithoutWarning(String brokerName) throws IOException, SQLException {
    try (BrokerServer database = LocalPostgres.startNew();
        BrokerServer broker = WatchedShop.startBroker(brokerName)) {
      Project project = new Project(folder);
      project.addSampleOf(Manual.ROOT.resolve("README.md"), broker.address(), database.address());
      Process service = startService(project.build(libraries()));
      try (Connection connection = DriverManager.getConnection(database.address())) {
        for (String line : List.of("Started Shop", "Billed ")) {
          Patience.until(
              "it logs " + line, () -> !service.isAlive() || log().contains(line), this::log);
          assertTrue(service.isAlive(), this::log);
        }
        Patience.until("the invoice is committed", () -> hasInvoice(connection), this::log);
        assertEquals(
            List.of(),
            log().lines().filter(line -> line.matches("(WARN|ERROR) io\\.bowline.*")).toList());
      } finally {
        service.destroyForcibly().onExit().join();
      }
    }
  }

  /** Without Flyway, the web server and the logins. */
  private static List<String> libraries() {
    return Libraries.today().stream()
        .filter(entry -> !entry.matches(".*(flyway|tomcat|webmvc|servlet|security)[^/]*"))
        .toList();
  }

  private Process startService(String classPath) throws IOException {
    List<String> arguments = List.of("--logging.pattern.console=%level %logger: %message%n");
    JavaCommand command = JavaCommand.of(classPath, "shop.Shop", arguments).maxHeap("256m");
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
