// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Jar;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.access.UrlDatabase;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each secret here has the parts {@code Sekr} and {@code 3t9}, and neither may be printed. */
final class CliSecretMaskerTest {
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kafka://me:Sekr3t9@localhost:9092",
        "kafka://me:Sekr%2F3t9@localhost",
        "kafka://me:Sekr/3t9@localhost",
        "kafka://me:Sekr@3t9@localhost",
        "kafka://me:Sekr@a?b=3t9@localhost",
        "kafka://me:Sekr 3t9%@localhost",
        "kafka://me:Sekr\n3t9@localhost",
        "kafka://me:Sekr@|red 3t9|@@localhost",
        "kafka://me%3ASekr3t9%40localhost",
        "kafka://me:Sekr3t9",
        "kafka:/me:Sekr3t9@localhost",
        "kafka//me:Sekr3t9@localhost",
        "me:Sekr3t9@localhost",
        "kafka://localhost?ssl.key.password=Sekr&3t9&linger.ms=1",
        "kafka://localhost?ssl.key.pssword=Sekr3t9",
        "kafka://localhost?sasl.jaas.config=M%20required%20password%3D%22Sekr3t9%22%3B",
        "rabbitmq://me@localhost/v?management=http://me:Sekr3t9@localhost",
        "rocketmq://localhost?token=Sekr3t9",
        "redis://Sekr3t9@localhost",
        "redis://:Sekr#3t9@localhost",
        "jdbc:postgresql://localhost/db?user=me@shop&password=Sekr@3t9",
        "jdbc:mariadb://address=(host=localhost)(password=Sekr3t9)/db",
        "jdbc:h2:mem:db;PASSWORD=Sekr3t9",
        "--password=Sekr3t9",
        "-pSekr3t9",
        "--property=sasl.jaas.config=M required username=\"me\" password=\"Sekr\\\"3t9\";",
        "--property=ssl.key.password:Sekr3t9",
      })
  void aUsageErrorQuotesNoSecret(String argument) {
    assertUsageHidden(Shell.run(argument));
    assertUsageHidden(Shell.run("dead-letters", argument, "orders.dead", "billing"));
    assertHidden(Shell.run("help", argument));
    assertHidden(Shell.run("audit", "memory://none", "--timeout", argument));
  }

  @Test
  void theValueAfterAnOptionOfAnotherProgramIsHidden() {
    assertUsageHidden(Shell.run("tail", "memory://none", "t", "--password", "Sekr3t9"));
    assertUsageHidden(Shell.run("tail", "memory://none", "t", "-p", "Sekr3t9"));
    assertUsageHidden(Shell.run("tail", "memory://me@none", "t", "--password-file", "Sekr3t9"));
    assertUsageHidden(Shell.run("outbox", "--property", "ssl.key.password", "Sekr3t9"));
  }

  @Test
  void secretsOfTheEnvironmentAndOfFilesAreHidden() throws IOException {
    for (String variable :
        List.of(Terminal.BROKER_PASSWORD_VARIABLE, Terminal.STORE_PASSWORD_VARIABLE)) {
      assertUsageHidden(new Shell().environment(variable, "Sekr/3t9").execute("Sekr%2F3t9"));
    }
    String arguments = file("dead-letters kafka://me:Sekr3t9@localhost orders.dead");
    assertUsageHidden(Shell.run("@" + arguments));
    assertUsageHidden(
        Shell.run("gaps", "jdbc:h2:mem:none", "t", "g", "@" + file("redis://Sekr3t9@localhost")));
    String address = InMemoryBroker.named("cli-" + UUID.randomUUID()).address();
    String password = file("Sekr3t9");
    assertHidden(Shell.run("audit", address, "--properties-file", password));
    String withUser = address.replace("://", "://me@");
    assertHidden(Shell.run("backlog", withUser, "Sekr3t9", "g", "--password-file", password));
  }

  @Test
  void anErrorKeepsAllButTheSecret() {
    Result result = Shell.run("dead-letters", "rabbitmq://me:d@localhost:5672/shop", "dead");
    assertTrue(
        result.err().contains("'rabbitmq://me:***@localhost:5672/shop', 'dead'"), result.err());
  }

  @Test
  void aResultHidesTheSecretOfAnAddress() throws IOException {
    String store = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    JdbcSchema.of(new UrlDatabase(store, Optional.empty(), Optional.empty(), Patience.connect()))
        .create();
    String misplaced = "redis://me:Sekr\"3t9@localhost";
    assertHidden(Shell.run("gaps", store, misplaced, "g"));
    Result json = Shell.run("gaps", store, "@" + file("'" + misplaced + "'"), "g", "--json");
    assertEquals("redis://me:***@localhost", json.json().get("topic").asText());
  }

  @Test
  void messagesAndNamesThatEqualASecretAreUnchanged() {
    String address = InMemoryBroker.named("cli-" + UUID.randomUUID()).address();
    try (Bowline bowline = Bowline.connect(address)) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1));
    }
    Shell shell = new Shell().environment(Terminal.BROKER_PASSWORD_VARIABLE, "orders");
    String body = "kafka://me:orders@localhost";
    Result sent = shell.execute("send", address, "orders", body, "--json");
    assertEquals("orders", sent.json().get("topic").asText());
    Result text = shell.execute("tail", address, "orders", "--count", "1");
    assertEquals("-\t" + body, text.out().strip());
    Result json = shell.execute("tail", address, "orders", "--count", "1", "--json");
    assertEquals(body, json.json().get("body").asText());
  }

  @Test
  void aSecretIsHiddenAlsoIfItIsWrittenInPieces() {
    CliSecretMasker secrets = new CliSecretMasker();
    secrets.add("Sekrü3t9");
    StringWriter printed = new StringWriter();
    SecretMaskingStream diagnostics = new SecretMaskingStream(new PrintWriter(printed), secrets);
    for (byte next : "für SEKRÜ3T9.\n".getBytes(UTF_8)) {
      diagnostics.write(next);
    }
    assertEquals("für ***.\n", printed.toString());
  }

  /** PostgreSQL's driver logs an address that it cannot read, by java.util.logging. */
  @Test
  void verboseAddsLogsOfDriversAndStackTracesWithoutSecrets() throws IOException {
    try (Socket closed = new Socket()) {
      closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String host = "127.0.0.1:" + closed.getLocalPort();
      String postgres = "jdbc:postgresql://" + host + "?user=me&password=Sekr3t9";
      Result quiet = Jar.runClasses("outbox", "list", postgres, "shop");
      assertHidden(quiet);
      assertTrue(quiet.err().startsWith("bowline outbox list: "), quiet.err());
      assertFalse(quiet.err().contains("\tat "), quiet.err());

      Result logged = Jar.runClasses("outbox", "list", postgres, "shop", "--verbose");
      assertHidden(logged);
      assertTrue(logged.err().contains("jdbc:postgresql://" + host + "?***"), logged.err());

      String maria = "jdbc:mariadb://localhost:Sekr/3t9@" + host + "/shop";
      Result traced = Jar.runClasses("outbox", "list", maria, "shop", "--verbose");
      assertHidden(traced);
      assertTrue(traced.err().contains("Caused by: java.sql."), traced.err());
      assertEquals("", traced.out());
    }
  }

  private String file(String content) throws IOException {
    return Files.writeString(Files.createTempFile(folder, "input", ""), content).toString();
  }

  private static void assertUsageHidden(Result result) {
    assertEquals(ExitStatus.WRONG_USAGE, result.status(), result.err());
    assertHidden(result);
  }

  private static void assertHidden(Result result) {
    String printed = (result.out() + result.err()).toLowerCase(Locale.ROOT);
    assertFalse(printed.isEmpty());
    assertFalse(printed.contains("sekr") || printed.contains("3t9"), result::toString);
  }
}
