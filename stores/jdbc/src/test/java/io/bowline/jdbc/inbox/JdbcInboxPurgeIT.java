// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.TestDatabases;
import io.bowline.testkit.engine.Seed;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Messages that are redelivered while an inbox is purged. */
@ParameterizedClass(name = "{0}")
@EnumSource
@ExtendWith(Seed.class)
final class JdbcInboxPurgeIT {
  private static final long SEED = Seed.value();
  private static final int OF_EACH_AGE = Boolean.getBoolean("bowline.long") ? 2_000 : 100;
  private static final int MEMBERS = 3;
  private static final long PURGE_INTERVAL_MILLIS = 50;
  private static final long OLD = Duration.ofDays(16).toMillis();

  private final InboxFixture fixture;
  private final String group;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  JdbcInboxPurgeIT(TestDatabases kind) throws SQLException {
    fixture = new InboxFixture(kind.pooled());
    fixture.indexEffects();
    group = "of-" + fixture.topic;
  }

  @AfterEach
  void close() {
    threads.shutdownNow();
  }

  private JdbcInbox inbox() {
    return JdbcInbox.in(fixture.database, group)
        .remembers(JdbcInboxBuilder.DEFAULT_REMEMBERS)
        .purgeByHand()
        .open();
  }

  private static List<String> ids() {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < OF_EACH_AGE; i++) {
      ids.add("old" + i);
      ids.add("new" + i);
    }
    return ids;
  }

  private void deliver(List<String> ids, long seed) throws Exception {
    List<String> shuffled = new ArrayList<>(ids);
    Collections.shuffle(shuffled, new Random(seed));
    try (JdbcInbox inbox = inbox()) {
      Handler handler = inbox.handler(fixture::deduct);
      for (String id : shuffled) {
        handler.handle(fixture.message(id));
      }
    }
  }

  /** It forgets by age alone: whole messages, and none that is younger than it remembers. */
  @Test
  void aRedeliveryDuringAPurgeTakesEffectOnceMoreOnlyIfItsRowWasOld() throws Exception {
    deliver(ids(), SEED);
    fixture.sql(
        "update bowline_inbox set done_at = done_at - "
            + OLD
            + " where message_id like 'old%' and topic = '"
            + fixture.topic
            + "'");
    List<Future<?>> members = new ArrayList<>();
    for (int member = 0; member < MEMBERS; member++) {
      long seed = SEED + member;
      members.add(
          threads.submit(() -> {
            deliver(ids(), seed);
            return true;
          }));
    }
    threads.shutdown();
    long purged = 0;
    try (JdbcInbox inbox = inbox()) {
      do {
        purged += inbox.purge();
      } while (!threads.awaitTermination(PURGE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
      for (Future<?> member : members) {
        member.get();
      }
      purged += inbox.purge();
    }
    assertEquals(OF_EACH_AGE, purged, "seed " + SEED);
    for (String id : ids()) {
      int effects = fixture.effects(id);
      boolean may = effects == 1 || (id.startsWith("old") && effects == 2);
      assertTrue(may, () -> id + " took effect " + effects + " times, seed " + SEED);
    }
    int again = fixture.paid("user-7") - 2 * OF_EACH_AGE;
    assertEquals(OF_EACH_AGE + again, fixture.remembered(), "seed " + SEED);
  }
}
