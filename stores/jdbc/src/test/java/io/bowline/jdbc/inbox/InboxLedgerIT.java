// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.gap.FilteredNumberRows;
import io.bowline.jdbc.engine.inbox.InboxGroupRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Message;
import io.bowline.message.Stamp;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** What a group records for a later reconciliation. */
@ParameterizedClass
@EnumSource(TestDatabases.class)
final class InboxLedgerIT {
  private final DataSource database;
  private final JdbcTransactionRunner transactions;
  private final JdbcOutbox outbox;
  @AutoClose private final JdbcInbox inbox;
  @AutoClose private final Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());

  InboxLedgerIT(TestDatabases kind) throws SQLException {
    database = kind.empty();
    JdbcSchema.of(database).create();
    transactions = new JdbcTransactionRunner(database);
    outbox = JdbcOutbox.in(database, "shop");
    inbox = JdbcInbox.in(database, "billing").purgeByHand().open();
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
    bowline.admin().ensure(TopicSpec.of("orders.dead"));
  }

  private ConsumerBuilder consumer() {
    return bowline
        .consumer("orders", "billing")
        .gapStore(JdbcGapStore.in(database))
        .deadLetters("orders.dead");
  }

  private long count(String rows) {
    return transactions.run("Counting", t -> t.queryLong("select count(*) from " + rows));
  }

  private void appendAndRelay(String... ids) throws Exception {
    for (String id : ids) {
      outbox.inTransaction(
          connection -> outbox.append(connection, Message.to("orders").id(id).key("k")));
    }
    OutboxRelay.of(outbox, bowline.producer("trade")).start();
    Patience.until("all are sent", () -> count("bowline_outbox_sent") == ids.length);
  }

  private long countRowsThatNameTheirAppend() {
    return count(
        "bowline_inbox i join bowline_outbox_sent s on s.message_id = i.message_id where i.source ="
            + " 'trade' and i.appended_at = s.appended_at");
  }

  @Test
  void theRowsOfABatchNameTheirSourceAndAppend() throws Exception {
    appendAndRelay("a", "b", "c");
    bowline.producer("trade").open().send(Message.to("orders").id("direct").key("k")).join();

    consumer().startBatches(10, inbox.batchHandler((_, _) -> {}));

    Patience.until("all are applied", () -> count("bowline_inbox") == 4);
    assertEquals(3, countRowsThatNameTheirAppend());
    assertEquals(1, count("bowline_inbox where source = 'trade' and appended_at is null"));
  }

  @Test
  void aReplayedLetterKeepsItsSourceAndAppend() throws Exception {
    appendAndRelay("a", "b");
    AtomicBoolean fails = new AtomicBoolean(true);
    consumer()
        .start(
            inbox.handler((_, _) -> {
              if (fails.getAndSet(false)) {
                throw new Unprocessable("no such account");
              }
            }));
    Patience.until("the second is applied", () -> count("bowline_inbox") == 1);

    bowline.replay("orders.dead", "billing").all().run(Patience.limit());

    Patience.until("both are applied", () -> count("bowline_inbox") == 2);
    assertEquals(2, countRowsThatNameTheirAppend());
  }

  @Test
  void filteredNumbersAreRecorded() throws Exception {
    appendAndRelay("a", "skip-b", "c", "skip-d");
    AtomicReference<Stamp> stamp = new AtomicReference<>();

    var consumer =
        consumer()
            .filter(message -> !message.id().startsWith("skip"))
            .start(inbox.handler((message, _) -> stamp.set(message.stamp().orElseThrow())));
    Patience.until(
        "all are finished", () -> bowline.admin().backlog("orders", "billing").messages() == 0);
    consumer.close();

    Gap.Chain chain =
        new Gap.Chain("orders", "billing", "trade", Objects.requireNonNull(stamp.get()).epoch(), 0);
    var filtered = transactions.run("Reading", t -> FilteredNumberRows.read(t, chain, 1, 4));
    assertEquals(
        List.of(2L, 4L), LongStream.rangeClosed(1, 5).filter(filtered::contains).boxed().toList());
  }

  @Test
  void anUpgradedGroupIsCompleteSinceItsOldestRowUntilThatIsPurged() throws Exception {
    appendAndRelay("a", "b");
    var first = consumer().start(inbox.handler((_, _) -> {}));
    Patience.until(
        "all are recorded", () -> count("bowline_inbox") == 2 && count("bowline_inbox_group") == 1);
    first.close();
    assertTrue(
        recordedGroup().completeSinceMillis()
            <= transactions.run(
                "Reading", t -> t.queryLong("select min(done_at) from bowline_inbox")));
    transactions.run(
        "Aging",
        t ->
            t.update("update bowline_inbox set done_at = 1000 where message_id = 'a'")
                + t.update("delete from bowline_inbox_group"));

    consumer().start(inbox.handler((_, _) -> {}));
    Patience.until("the group is recorded", () -> count("bowline_inbox_group") == 1);
    assertEquals(
        new InboxGroupRows.RecordedGroup("orders", "billing", "billing", "orders.dead", 1_000),
        recordedGroup());

    assertEquals(1, inbox.purge());
    assertEquals(1_001, recordedGroup().completeSinceMillis());
  }

  private InboxGroupRows.RecordedGroup recordedGroup() {
    return transactions.run("Reading", InboxGroupRows::readAll).getFirst();
  }
}
