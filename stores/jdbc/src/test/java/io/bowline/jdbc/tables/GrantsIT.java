// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.message.Message;
import io.bowline.move.engine.PlacementStore;
import io.bowline.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each store works with the rights that {@code docs/internals/rights.md} lists for it, and no
 * other.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class GrantsIT {
  private static final Path PAGE = Path.of("docs", "internals", "rights.md");
  private static final Pattern ROW =
      Pattern.compile("\\| `(\\w+)`([^|]*)\\| ((?:`bowline_\\w+`(?:, )?)+) \\| ([a-z, ]+) \\|");

  private final TestDatabases kind;
  private final DataSource admin;

  GrantsIT(TestDatabases kind) {
    this.kind = kind;
    this.admin = kind.pooled();
    JdbcSchema.of(admin).create();
  }

  /** The statements that give an account what a row of the page says, by the row's first cell. */
  private static Map<String, List<String>> grants() throws IOException {
    Map<String, List<String>> grants = new LinkedHashMap<>();
    String page = Files.readString(Path.of(System.getProperty("bowline.root")).resolve(PAGE));
    for (Matcher row = ROW.matcher(page); row.find(); ) {
      String rights = row.group(4).replace("all four", "select, insert, update, delete");
      List<String> tables = Arrays.asList(row.group(3).replace("`", "").split(", "));
      grants.put(
          (row.group(1) + row.group(2)).strip(),
          tables.stream().map(table -> "grant " + rights + " on " + table + " to ").toList());
    }
    return grants;
  }

  private DataSource account(List<String> grants) throws SQLException {
    String user = "u" + UUID.randomUUID().toString().replace("-", "").substring(0, 20);
    boolean postgresql = kind == TestDatabases.POSTGRESQL;
    try (Connection connection = admin.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(postgresql ? "create role " + user + " login" : "create user " + user);
      for (String grant : grants) {
        statement.execute(grant + user);
      }
    }
    String address = kind.server().address();
    return new UrlDataSource(address.replaceAll("user=[^&]*", "user=" + user));
  }

  @Test
  void eachStoreNeedsTheListedRightsOnly() throws Exception {
    Map<String, List<String>> grants = grants();
    Map<String, AllStores.Use> uses = new AllStores(admin).uses();
    for (String store : uses.keySet()) {
      DataSource account = account(grants.getOrDefault(store, List.of()));
      try {
        Objects.requireNonNull(new AllStores(account).uses().get(store)).run();
      } catch (Exception failure) {
        throw new AssertionError(store + " with " + grants.get(store), failure);
      }
    }
  }

  @Test
  void schedulingNeedsNoRightToTheOutboxItself() throws Exception {
    String name = "grants-" + UUID.randomUUID();
    JdbcOutbox outbox =
        JdbcOutbox.in(account(grants().getOrDefault("JdbcOutbox, to schedule", List.of())), name)
            .keySequences(name)
            .scheduling();
    Message message = Message.to("beans").key("k").id("1");
    outbox.inTransaction(connection -> {
      outbox.verify(connection, message, outbox.schedule(connection, message, Instant.EPOCH));
      return true;
    });
    assertEquals(true, outbox.inTransaction(c -> outbox.reschedule(c, "1", Instant.EPOCH)));
    assertEquals(true, outbox.inTransaction(connection -> outbox.cancel(connection, "1")));
  }

  @Test
  void aDeniedPermissionIsAnsweredWithTheRightsAndNotWithAScript() throws Exception {
    DataSource account = account(grants().getOrDefault("JdbcOutbox, to schedule", List.of()));
    JdbcOutbox outbox = JdbcOutbox.in(account, "grants");
    String said =
        String.valueOf(assertThrows(IllegalStateException.class, outbox::pending).getMessage());
    assertTrue(said.contains("grant the rights") && !said.contains(".sql"), said);
  }

  /** A relay makes these calls at intervals, to find messages that no relay sends. */
  @Test
  void lookingAtOtherOutboxesNeedsNoRightToThePlacements() throws Exception {
    String name = "grants-" + UUID.randomUUID();
    JdbcOutbox other = JdbcOutbox.in(admin, name);
    other.beat("relay", Duration.ofMinutes(10));
    other.inTransaction(connection -> other.append(connection, Message.to("beans")));
    List<String> withoutPlacements =
        grants().getOrDefault("JdbcOutbox", List.of()).stream()
            .filter(grant -> !grant.contains("bowline_gap_chain"))
            .toList();
    PlacementStore store =
        JdbcOutbox.in(account(withoutPlacements), "grants").placements().orElseThrow();

    assertThrows(UnreadableTable.class, store::readAll);
    assertEquals(1L, store.inspector().countRelaysByOutbox().get(name));
    Patience.until(
        "the message has an age", () -> !store.inspector().readLongestWait(name).isZero());
  }

  @Test
  void appendingNeedsNoRightToTheTablesOfRelays() throws Exception {
    Map<String, List<String>> grants = grants();
    String name = "grants-" + UUID.randomUUID();
    JdbcOutbox plain =
        JdbcOutbox.in(
                account(grants.getOrDefault("JdbcOutbox, to append without key order", List.of())),
                name)
            .withoutKeyOrder();
    JdbcOutbox ordered =
        JdbcOutbox.in(account(grants.getOrDefault("JdbcOutbox, to append", List.of())), name);
    Message message = Message.to("beans").key("k").text("100");
    for (JdbcOutbox outbox : List.of(plain, ordered, ordered.keySequences(name))) {
      outbox.inTransaction(connection -> outbox.append(connection, message));
    }
    assertEquals(3, JdbcOutbox.in(admin, name).pending().rows());
  }
}
