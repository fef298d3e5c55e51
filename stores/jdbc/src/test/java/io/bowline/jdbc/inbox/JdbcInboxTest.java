// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.dedupe.Remembers;
import io.bowline.engine.store.InboxFailureAction.DatabaseFailureKind;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.Warnings;
import io.bowline.jdbc.engine.sql.purge.ExpiredRowSweeper;
import io.bowline.jdbc.engine.sql.purge.PurgeScheduler;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.Codec;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.Undecodable;
import io.bowline.message.engine.StampCodec;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An inbox in H2, beyond what {@code InboxConformance} asks. */
final class JdbcInboxTest {
  private InboxFixture fixture;
  private JdbcInbox inbox;

  @BeforeEach
  void open() throws SQLException {
    fixture = new InboxFixture(TestDatabases.h2());
    inbox = JdbcInbox.in(fixture.database, "billing").open();
  }

  @AfterEach
  void close() {
    inbox.close();
  }

  private List<Received> messages(String... ids) {
    List<Received> all = new ArrayList<>();
    for (String id : ids) {
      all.add(fixture.message(id));
    }
    return all;
  }

  @Test
  void aBatchIsOneTransactionOfWhatWasNotDoneBefore() throws Exception {
    List<List<String>> seen = new ArrayList<>();
    BatchHandler handler =
        inbox.batchHandler((messages, connection) -> {
          seen.add(messages.stream().map(Received::id).toList());
          for (Received message : messages) {
            fixture.deduct(message, connection);
          }
        });
    handler.handle(messages("b", "a"));
    handler.handle(messages("c", "b", "d", "a"));
    handler.handle(messages("c", "d"));
    assertEquals(List.of(List.of("b", "a"), List.of("c", "d")), seen);
    assertEquals(4, fixture.paid("user-7"));
    assertEquals(4, inbox.duplicates());
  }

  @Test
  void aTypedHandlerGetsEachValueOnceAndNoUnreadableOne() throws Exception {
    List<String> values = new ArrayList<>();
    Handler handler =
        inbox.handler(
            InboxHandler.typed(
                Codec.text(),
                (value, message, connection) -> {
                  values.add(value);
                  fixture.deduct(message, connection);
                }));
    Origin origin = new Origin(fixture.topic, 0, "1", fixture.topic + "/0/1");
    Received notText = Received.of(origin, "user-7", Map.of(), new byte[] {(byte) 0xff});

    handler.handle(fixture.message("a"));
    handler.handle(fixture.message("a"));
    assertThrows(Undecodable.class, () -> handler.handle(notText));

    assertEquals(List.of("a"), values);
    assertEquals(1, fixture.paid("user-7"));
    assertEquals(1, fixture.remembered());
  }

  @Test
  void aMessageThatIsTwiceInABatchIsHandledOnce() throws Exception {
    List<String> seen = new ArrayList<>();
    inbox
        .batchHandler((messages, _) -> messages.forEach(one -> seen.add(one.id())))
        .handle(messages("a", "b", "a"));
    assertEquals(List.of("a", "b"), seen);
  }

  @Test
  void aBatchThatFailsLeavesNothing() throws Exception {
    BatchHandler handler =
        inbox.batchHandler((messages, connection) -> {
          for (Received message : messages) {
            fixture.deduct(message, connection);
          }
          throw new IllegalStateException("a test");
        });
    assertThrows(IllegalStateException.class, () -> handler.handle(messages("a", "b")));
    assertEquals(0, fixture.paid("user-7"));
    assertEquals(0, fixture.remembered());
  }

  @Test
  void aMissingTablePostponesAndSaysWhatToRun() throws SQLException {
    fixture.sql("drop table bowline_inbox");
    Postponed error = assertThrows(Postponed.class, () -> deducting().handle(fixture.message("m")));
    String said = String.valueOf(error.getMessage());
    assertTrue(said.contains("bowline/schema-h2.sql"), said);
  }

  private Handler deducting() {
    return inbox.handler(fixture::deduct);
  }

  @Test
  void withoutAConnectionTheMessageIsPostponedAndTheHandlerNotCalled() {
    AtomicInteger calls = new AtomicInteger();
    try (JdbcInbox away =
        JdbcInbox.in(new UrlDataSource("jdbc:h2:tcp://127.0.0.1:1/x;PASSWORD=secret"), "g")
            .open()) {
      Handler handler = away.handler((_, _) -> calls.incrementAndGet());
      Postponed error = assertThrows(Postponed.class, () -> handler.handle(fixture.message("m")));
      assertInstanceOf(SQLException.class, error.getCause());
      assertEquals(0, calls.get());
      String said = String.valueOf(error.getMessage());
      assertTrue(said.startsWith("The inbox in table bowline_inbox at the database"), said);
    }
  }

  /** A careless handler continues after what rolled its transaction back. */
  @Test
  void aRollbackByTheServerCommitsNoPart() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Handler handler =
        inbox.handler((message, connection) -> {
          fixture.deduct(message, connection);
          if (calls.incrementAndGet() == 1) {
            lose(connection);
          }
          fixture.pay("user-8", connection);
        });
    handler.handle(fixture.message("m"));
    assertEquals(2, calls.get(), "it was done again from the start");
    assertEquals(1, fixture.effects("m"));
    assertEquals(1, fixture.paid("user-8"));
  }

  /** Waits for a row that another connection holds, until the database ends the wait. */
  private void lose(Connection connection) throws SQLException {
    try (Connection other = fixture.database.getConnection()) {
      other.setAutoCommit(false);
      fixture.pay("user-8", other);
      try {
        fixture.pay("user-8", connection);
      } catch (SQLException ignored) {
        assertEquals(DatabaseFailureKind.CONFLICT, Dialects.H2.errors().classify(ignored));
      }
      other.rollback();
    }
  }

  @Test
  void aHandlerMayGoBackToASavepointOfItsOwn() throws Exception {
    inbox
        .handler((message, connection) -> {
          fixture.pay("user-8", connection);
          Savepoint before = connection.setSavepoint();
          fixture.deduct(message, connection);
          connection.rollback(before);
        })
        .handle(fixture.message("m"));
    assertEquals(0, fixture.effects("m"));
    assertEquals(1, fixture.paid("user-8"));
    assertEquals(1, fixture.remembered());
  }

  @Test
  void aPurgeDeletesWhatIsOlderThanItRemembersOfItsGroupAlone() throws Exception {
    JdbcInbox shipping = JdbcInbox.in(fixture.database, "shipping").purgeByHand().open();
    int old = ExpiredRowSweeper.DEFAULT_PAGE_SIZE + 5;
    BatchHandler many = inbox.batchHandler((_, _) -> {});
    many.handle(messages(ids(old)));
    shipping.handler((_, _) -> {}).handle(fixture.message("m"));
    age(15 * 24 + 1);
    deducting().handle(fixture.message("new"));
    assertEquals(0, shipping.purge());
    assertEquals(old, inbox.purge());
    assertEquals(2, fixture.remembered());
    assertEquals(0, inbox.purge());
  }

  @Test
  void aJobThatOnlyPurgesMustSayHowLongTheGroupRemembers() throws Exception {
    deducting().handle(fixture.message("m"));
    age(16 * 24);
    try (JdbcInbox job = JdbcInbox.in(fixture.database, "billing").purgeByHand().open()) {
      assertThrows(IllegalStateException.class, job::purge);
    }
    assertEquals(1, fixture.remembered());
    try (JdbcInbox job =
        JdbcInbox.in(fixture.database, "billing")
            .remembers(Duration.ofDays(15))
            .purgeByHand()
            .open()) {
      assertEquals(1, job.purge());
    }
  }

  /** Of group billing. */
  private void age(int hours) throws SQLException {
    fixture.sql(
        "update bowline_inbox set done_at = done_at - "
            + (hours * 3_600_000L + 1)
            + " where group_name = 'billing'");
  }

  private static String[] ids(int count) {
    String[] ids = new String[count];
    for (int i = 0; i < count; i++) {
      ids[i] = "m" + i;
    }
    return ids;
  }

  @Test
  void youngerRowsAreKept() throws Exception {
    deducting().handle(fixture.message("m"));
    age(15 * 24);
    assertEquals(0, inbox.purge());
    deducting().handle(fixture.message("m"));
    assertEquals(1, fixture.effects("m"));
  }

  @Test
  void thePurgeInTheBackgroundKeepsYoungerRows() throws Exception {
    deducting().handle(fixture.message("expired"));
    age(1);
    deducting().handle(fixture.message("remembered"));
    age(15 * 24);
    try (JdbcInbox purging =
        JdbcInbox.in(fixture.database, "billing").purgeEvery(Duration.ofMillis(5)).open()) {
      Handler handler = purging.handler(fixture::deduct);
      handler.handle(fixture.message("remembered")); // the purge now serves its topic
      Patience.until("a row is purged", TestDatabases.holds(() -> fixture.remembered() < 2));
      handler.handle(fixture.message("remembered"));
    }
    assertEquals(1, fixture.effects("remembered"));
  }

  /** So no watermark of one producer's numbers could answer for it. */
  @Test
  void aCopyByAnotherProducerOrUnderAnotherNumberIsTheSameMessage() throws Exception {
    deducting().handle(numbered("trade", 1, 7));
    deducting().handle(numbered("trade", 1, 9));
    deducting().handle(numbered("trade", 2, 1));
    deducting().handle(numbered("billing.replay", 3, 1));
    assertEquals(1, fixture.effects("m"));
    assertEquals(1, fixture.remembered());
    assertEquals(3, inbox.duplicates());
  }

  private Received numbered(String source, long epoch, long sequence) {
    LaneNumber lane = new LaneNumber(0, sequence, 0, List.of(), 1, LaneNumber.NOT_KNOWN);
    Stamp stamp = new Stamp("m", source, epoch, null, lane, Stamp.NO_DIGEST);
    Origin origin = new Origin(fixture.topic, 0, "0", fixture.topic + "/0/0");
    Map<String, String> headers = Map.of(StampCodec.HEADER, StampCodec.write(stamp));
    return Received.of(origin, "user-7", headers, new byte[0]);
  }

  @Test
  void itPurgesInTheBackground() throws Exception {
    deducting().handle(fixture.message("m"));
    try (JdbcInbox purging =
        JdbcInbox.in(fixture.database, "of-a-test").purgeEvery(Duration.ofMillis(5)).open()) {
      purging.handler((_, _) -> {}).handle(fixture.message("m"));
      fixture.sql("update bowline_inbox set done_at = 0 where group_name = 'of-a-test'");
      Patience.until("the row is purged", TestDatabases.holds(() -> fixture.remembered() == 1));
    }
  }

  @Test
  void aConsumerReportsThatThePurgeOfItsInboxFails() throws Exception {
    MeterRegistry meters = new SimpleMeterRegistry();
    try (Bowline bowline = Bowline.at("memory://" + fixture.topic).metrics(meters).connect();
        JdbcInbox purging =
            JdbcInbox.in(fixture.database, "g").purgeEvery(Duration.ofMillis(5)).open();
        Warnings warnings = new Warnings(PurgeScheduler.class)) {
      bowline.admin().ensure(TopicSpec.of(fixture.topic).groups("g"));
      var _ = bowline.consumer(fixture.topic, "g").start(purging.handler(fixture::deduct));
      Gauge lag = meters.get("bowline.consumer.purge.lag").gauge();
      assertEquals(0, lag.value());
      fixture.sql("alter table bowline_inbox rename to elsewhere");
      Patience.until("it is behind", () -> lag.value() > 0);
      assertTrue(warnings.contain("Expired rows of table bowline_inbox could not be deleted"));
      fixture.sql("alter table elsewhere rename to bowline_inbox");
      Patience.until("it has caught up", () -> lag.value() == 0);
    }
  }

  @Test
  void aConsumerKnowsHowLongItRemembers() {
    JdbcInbox week =
        JdbcInbox.in(fixture.database, "g").remembers(Duration.ofDays(7)).purgeByHand().open();
    for (Object handler : List.of(week.handler((_, _) -> {}), week.batchHandler((_, _) -> {}))) {
      Remembers memory = assertInstanceOf(Remembers.class, handler);
      assertEquals(Duration.ofDays(7), memory.remembers());
      assertEquals("The inbox in table bowline_inbox", memory.memory());
      HandlerStores stores = HandlerStores.of(handler);
      assertTrue(stores.isInbox() && stores.allowsRetryStore() && stores.placements().isPresent());
    }
  }

  @Test
  void invalidSettingsAreRefused() {
    assertThrows(IllegalArgumentException.class, () -> JdbcInbox.in(fixture.database, " "));
    JdbcInboxBuilder builder = JdbcInbox.in(fixture.database, "g");
    for (Duration none : List.of(Duration.ZERO, Duration.ofSeconds(-1))) {
      assertThrows(IllegalArgumentException.class, () -> builder.remembers(none));
      assertThrows(IllegalArgumentException.class, () -> builder.timeout(none));
      assertThrows(IllegalArgumentException.class, () -> builder.purgeEvery(none));
    }
    assertThrows(IllegalArgumentException.class, () -> builder.timeout(Duration.ofDays(2)));
  }
}
