// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.SteppedSource;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sequence.KeyCounters;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Single steps of the purge of idle keys. */
final class IdleKeySequencePurgeTest {
  private final DataSource database = TestDatabases.h2();

  IdleKeySequencePurgeTest() {
    JdbcSchema.of(database).create();
  }

  private static IdleKeySequencePurge purgeOn(DataSource source) {
    return new IdleKeySequencePurge(
        new JdbcTransactionRunner(source),
        "trades",
        new KeyCounters("shop", true),
        Map.of("orders", Duration.ofDays(1)));
  }

  private long nextNumber(String key) {
    return JdbcKeySequences.in(database)
        .next("shop", List.of(new SequenceKey("orders", key)), Patience.limit())
        .getFirst();
  }

  private void addIdleKey(String key) {
    nextNumber(key);
    String age =
        "update bowline_key_sequence set drawn_at = dateadd(day, -2, drawn_at) where key_name = ?";
    new JdbcTransactionRunner(database).run("A test", t -> t.update(age, key));
  }

  /** Returns when the number is drawn, or waits for a lock of the purge. */
  private void startToDraw(String key, CompletableFuture<Long> number) throws SQLException {
    var _ = number.completeAsync(() -> nextNumber(key), task -> new Thread(task).start());
    try (Connection watch = database.getConnection()) {
      Patience.until(
          "the draw ends or waits",
          TestDatabases.holds(() -> number.isDone() || TestDatabases.H2.lockWaits(watch) > 0));
    }
  }

  @Test
  void onlyTheIdleOrderCountersOfThisOutboxAreDeleted() throws Exception {
    for (String name : List.of("trades", "other")) {
      JdbcOutbox outbox = JdbcOutbox.in(database, name);
      for (String key : List.of("idle", "busy")) {
        outbox.inTransaction(open -> outbox.append(open, Message.to("orders").key(key)));
      }
    }
    addIdleKey("idle");
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database);
    IdleKeySequencePurge purge =
        new IdleKeySequencePurge(
            transactions, "trades", KeyCounters.forOrderOf("trades"), Map.of());

    purge.runStep(); // from a random key to the end
    purge.runStep();

    String select = "select source || ': ' || key_name from bowline_key_sequence order by 1";
    assertEquals(
        List.of(
            "order of outbox other: busy",
            "order of outbox other: idle",
            "order of outbox trades: busy",
            "shop: idle"),
        transactions.run("A test", t -> t.queryList(select, row -> row.getString(1))));
  }

  @Test
  void aNumberThatIsDrawnAtAnyStepOfAPurgeIsFollowedByTheNext() {
    for (int step = 0; ; step++) {
      String key = "key-" + step;
      CompletableFuture<Long> drawn = new CompletableFuture<>();
      SteppedSource slow = new SteppedSource(database, step, _ -> startToDraw(key, drawn));
      IdleKeySequencePurge purge = purgeOn(slow.source());
      purge.runStep(); // from a random key to the end, so the next page is the whole table
      if (slow.wasReached()) {
        continue;
      }
      addIdleKey(key);

      purge.runStep();

      if (!slow.wasReached()) {
        assertEquals(1, nextNumber(key), "an undisturbed purge deletes the sequence");
        return;
      }
      assertEquals(drawn.join() + 1, nextNumber(key), key);
    }
  }
}
