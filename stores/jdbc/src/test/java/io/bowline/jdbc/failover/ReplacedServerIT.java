// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A pool whose connections lead to a server that can only read, as after a failover, while new ones
 * lead to one that can write. Nobody restarts the service.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class ReplacedServerIT {
  private static final int CONNECTIONS = 3;

  private final TestDatabases kind;
  private final FickleSource database;
  private final HikariDataSource pool;
  private final String source = "replaced-" + UUID.randomUUID();
  private final List<SequenceKey> key;

  ReplacedServerIT(TestDatabases kind) {
    this.kind = kind;
    this.key = List.of(new SequenceKey("orders", kind.toString()));
    this.database = new FickleSource(kind.source());
    JdbcSchema.of(kind.source()).create();
    HikariConfig config = new HikariConfig();
    config.setDataSource(database.source());
    config.setMinimumIdle(CONNECTIONS);
    config.setMaximumPoolSize(CONNECTIONS);
    database.readOnly = true;
    pool = new HikariDataSource(config);
    Patience.until(
        "the pool is full", () -> pool.getHikariPoolMXBean().getIdleConnections() == CONNECTIONS);
  }

  @AfterEach
  void close() {
    pool.close();
  }

  @Test
  void aStoreWorksAgainOnceItsAddressLeadsToAServerThatWrites() {
    JdbcKeySequences sequences = JdbcKeySequences.in(pool);
    assertThrows(JdbcStoreException.class, () -> drawn(sequences));
    database.readOnly = false;
    recovers(sequences);
  }

  /** How many numbers were drawn. */
  private int drawn(JdbcKeySequences sequences) {
    return sequences.next(source, key, Duration.ofSeconds(1)).size();
  }

  private void recovers(JdbcKeySequences sequences) {
    long begun = System.nanoTime();
    AtomicReference<JdbcStoreException> last = new AtomicReference<>();
    Patience.until(
        "numbers are drawn",
        () -> {
          try {
            return drawn(sequences) == 1;
          } catch (JdbcStoreException notYet) {
            last.set(notYet);
            return false;
          }
        },
        last::toString);
    System.out.println(
        kind + " recovered after " + (System.nanoTime() - begun) / 1_000_000 + " ms");
  }

  @Test
  void anInboxWorksAgainToo() throws Exception {
    database.readOnly = false;
    InboxFixture fixture = new InboxFixture(kind.source());
    Received message = fixture.message("m1");
    AtomicInteger calls = new AtomicInteger();
    try (JdbcInbox inbox = JdbcInbox.in(pool, "billing").open()) {
      var handler =
          inbox.handler((received, connection) -> {
            calls.incrementAndGet();
            fixture.deduct(received, connection);
          });
      Patience.until(
          "the message takes effect",
          () -> {
            try {
              handler.handle(message);
              return true;
            } catch (Exception _) {
              return false;
            }
          });
    }
    assertEquals(1, fixture.effects("m1"));
    assertTrue(calls.get() >= 1);
  }

  @Test
  void workOfAnOutboxIsCommittedAgainToo() {
    database.readOnly = false;
    JdbcOutbox outbox = JdbcOutbox.in(pool, source);
    OutboxWork<String> append = c -> outbox.append(c, Message.to("orders").text("100"));
    Patience.until(
        "the message is appended",
        () -> {
          try {
            return !outbox.inTransaction(append).isEmpty();
          } catch (Exception _) {
            return false;
          }
        });
    assertEquals(1, JdbcOutbox.in(kind.source(), source).pending().rows());
  }

  /** As when a firewall forgets connections: neither side notices. */
  @Test
  @Tag("long")
  void connectionsThatHangAreReplaced() {
    BrokerServer server = kind.server();
    BrokerServer.Proxied proxied = server.proxied().orElseThrow();
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(proxied.address());
    config.setMinimumIdle(CONNECTIONS);
    config.setMaximumPoolSize(CONNECTIONS);
    config.setValidationTimeout(1_000);
    try (HikariDataSource hanging = new HikariDataSource(config)) {
      Patience.until(
          "the pool is full",
          () -> hanging.getHikariPoolMXBean().getIdleConnections() == CONNECTIONS);
      JdbcKeySequences sequences = JdbcKeySequences.in(hanging);
      assertEquals(1, drawn(sequences));
      proxied.proxy().freezePresent();
      recovers(sequences);
    } finally {
      proxied.proxy().cutFrozen();
    }
  }
}
