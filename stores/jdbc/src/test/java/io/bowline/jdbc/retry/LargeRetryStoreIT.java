// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.retry;

import static io.bowline.jdbc.retry.RetryFixture.DUE;
import static io.bowline.jdbc.retry.RetryFixture.PARKED;
import static io.bowline.jdbc.retry.RetryFixture.messages;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.CountingSession;
import io.bowline.jdbc.TestDatabases;
import io.bowline.retrystore.RetryQueues.Append;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * How many rows the database reads for the calls of a retry store. The tables fill within moments
 * of an outage, so their statistics and cached plans are still those of almost empty ones.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(names = {"POSTGRESQL", "MARIADB"})
final class LargeRetryStoreIT {
  private static final boolean LONG = Boolean.getBoolean("bowline.long");
  private static final int KEYS = LONG ? 100_000 : 4_000;
  private static final int MESSAGES_OF_KEY = LONG ? 8 : 1;
  private static final int FOLLOWERS = LONG ? 200_000 : 8_000;
  private static final int AT_ONCE = 200;

  /** A lease has 100 messages, which are read for their sizes, their contents and their removal. */
  private static final int MAX_ROWS_READ = 1_000;

  private static final List<String> TABLES = List.of("bowline_retry_key", "bowline_retry_message");

  private final CountingSession session;
  private final RetryFixture store;

  LargeRetryStoreIT(TestDatabases kind) throws SQLException {
    session = new CountingSession(kind, TABLES);
    store = new RetryFixture(session.source(), "beans");
  }

  @AfterEach
  void close() throws SQLException {
    session.close();
  }

  @Test
  void noCallOfAMemberReadsMoreAsTheTablesGrow() throws SQLException {
    store.append(messages("long", DUE, "first"), messages("parked", PARKED, "m"));
    session.analyze();
    for (int i = 0; i < 12; i++) { // until driver and server keep their plans
      store.append(messages("long", DUE, ids(AT_ONCE / 2 + 1)));
      calls().values().forEach(Runnable::run);
    }
    for (int i = 0; i < FOLLOWERS; i += 10 * AT_ONCE) {
      store.append(messages("long", DUE, ids(10 * AT_ONCE)));
    }
    for (int i = 0; i < KEYS; i += AT_ONCE) {
      store.append(
          IntStream.range(i, i + AT_ONCE)
              .mapToObj(
                  key -> messages("k" + key, key % 2 == 0 ? DUE : PARKED, ids(MESSAGES_OF_KEY)))
              .toArray(Append[]::new));
    }
    Map<String, Long> outdated = excessiveReads();
    session.analyze();
    assertEquals(List.of(Map.of(), Map.of()), List.of(outdated, excessiveReads()));
  }

  private Map<String, Runnable> calls() {
    long version = store.queues.claim(0).version();
    Map<String, Runnable> calls = new LinkedHashMap<>();
    calls.put("drain", () -> store.finish(store.lease(1)));
    calls.put(
        "follow", () -> store.append(messages("long", null, "m"), messages("missing", null, "m")));
    calls.put(
        "enter",
        () -> {
          store.append(messages("new " + version, PARKED, "m"));
          assertEquals(1, store.queues.entered(Map.of(0, version)).size());
          store.queues.claim(1);
        });
    calls.put("find", () -> assertTrue(store.keys.find("long").isPresent()));
    calls.put("messages", () -> store.ids("long"));
    calls.put("waiting", () -> store.keys.waiting(10));
    calls.put(
        "edit",
        () -> {
          store.append(messages("parked", PARKED, "m"));
          store.keys.edit("parked", "m", new byte[1]);
        });
    return calls;
  }

  private Map<String, Long> excessiveReads() throws SQLException {
    session.run(
        "update bowline_retry_key set due_at = 1 where key_name = 'long'"); // it is leased first
    return session.readingMoreThan(MAX_ROWS_READ, calls());
  }

  private static String[] ids(int count) {
    return IntStream.range(0, count).mapToObj(i -> "m" + i).toArray(String[]::new);
  }
}
