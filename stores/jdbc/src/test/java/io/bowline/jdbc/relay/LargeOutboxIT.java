// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.io.File;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** More large messages wait than the relay's heap could hold: it sends them all. */
@ParameterizedClass(name = "{0}")
@MethodSource("databases")
final class LargeOutboxIT {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int MESSAGES = LONG ? 2_000 : 150;
  private static final int PART = 50;
  private static final String HEAP = LONG ? "256m" : "96m";

  /** Kafka takes messages of up to 1 MiB, with their headers. */
  private static final int BYTES = 1_000_000;

  private final TestDatabases kind;
  private final String name = "large-" + UUID.randomUUID();

  @TempDir private File folder;

  LargeOutboxIT(TestDatabases kind) {
    this.kind = kind;
  }

  static Stream<TestDatabases> databases() {
    return LONG ? Stream.of(TestDatabases.values()) : Stream.of(TestDatabases.POSTGRESQL);
  }

  private String address() {
    return switch (kind) {
      case POSTGRESQL -> Servers.postgres().address();
      case MARIADB -> Servers.mariaDb().address();
      case H2 -> "jdbc:h2:file:" + new File(folder, "outbox");
    };
  }

  private JdbcOutbox outbox(HikariDataSource database) {
    return JdbcOutbox.in(database, name).keySequences(name);
  }

  @Test
  void aSmallHeapIsEnough() throws Exception {
    String broker = Servers.kafka().address();
    try (Bowline bowline = Patience.connect(broker)) {
      bowline.admin().ensure(TopicSpec.of(name).lanes(4).groups("scans"));
      try (HikariDataSource database = TestDatabases.pool(address(), 2)) {
        JdbcSchema.of(database).create();
        JdbcOutbox outbox = outbox(database);
        for (int i = 0; i < MESSAGES; i++) {
          Message message = Message.to(name).key("k" + i).body(new byte[BYTES]);
          outbox.inTransaction(connection -> outbox.append(connection, message));
        }
      }
      RelayProcess relay =
          RelayProcess.start(HEAP, new File(folder, "relay.log"), broker, address(), name);
      try {
        for (int some = PART; some <= MESSAGES; some += PART) {
          int sent = some;
          Patience.until(
              sent + " are sent",
              () -> bowline.admin().backlog(name, "scans").messages() >= sent || !relay.isAlive());
        }
        assertTrue(relay.isAlive(), () -> "the relay ended: " + relay.said());
      } finally {
        relay.end();
      }
    }
    try (HikariDataSource database = TestDatabases.pool(address(), 2)) {
      assertEquals(0, outbox(database).pending().rows());
    }
  }
}
