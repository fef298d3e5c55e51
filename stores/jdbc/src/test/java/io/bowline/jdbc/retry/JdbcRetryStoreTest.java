// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.retry;

import static io.bowline.jdbc.retry.RetryFixture.DUE;
import static io.bowline.jdbc.retry.RetryFixture.messages;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.SteppedSource;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A retry store in H2, beyond what {@code RetryStoreConformance} asks. */
final class JdbcRetryStoreTest {
  private final InboxFixture fixture = new InboxFixture(TestDatabases.h2());
  private final String broker = "memory://retries-" + UUID.randomUUID();

  JdbcRetryStoreTest() throws SQLException {}

  private ConsumerBuilder consumer(Bowline bowline) {
    bowline.admin().ensure(TopicSpec.of(fixture.topic).lanes(1).groups("billing"));
    return bowline
        .consumer(fixture.topic, "billing")
        .retry(Retry.forever().backoff(Duration.ofHours(1), Duration.ofHours(1)))
        .retryStore(JdbcRetryStore.in(fixture.database), Duration.ofSeconds(1));
  }

  @Test
  void aMissingTableEndsTheStartAndNamesItsScript() throws SQLException {
    fixture.sql("drop table bowline_retry_message");
    try (Bowline bowline = Bowline.connect(broker)) {
      ConsumerBuilder consumer = consumer(bowline);
      String said =
          assertThrows(IllegalStateException.class, () -> consumer.start(_ -> {})).toString();
      assertTrue(said.contains("bowline_retry_message"), said);
      assertTrue(said.contains("bowline/retry-h2.sql"), said);
    }
  }

  /** A member that missed a stored key would handle its later messages first. */
  @ParameterizedTest
  @ValueSource(strings = {"0", "version + 3600000000"})
  void aNewKeyIsNoticedAfterTheDatabaseOrItsClockWentBack(String version) throws SQLException {
    RetryFixture store = new RetryFixture(fixture.database, fixture.topic);
    store.append(messages("a", DUE, "1"));
    long seen = store.queues.claim(0).version();
    fixture.sql("update bowline_retry_lane set version = " + version);
    seen = Math.max(seen, store.queues.claim(0).version());
    long millis = System.currentTimeMillis();
    Patience.until("the clock has advanced", () -> System.currentTimeMillis() > millis + 1);

    store.append(messages("b", DUE, "2"));

    assertEquals(
        List.of(Set.of("b")),
        store.queues.entered(Map.of(0, seen)).values().stream()
            .map(RetryQueues.LaneKeys::keys)
            .toList());
  }

  @Test
  void messagesThatWereDeletedByHandHoldUpNoKey() throws SQLException {
    RetryFixture store = new RetryFixture(fixture.database, fixture.topic);
    store.append(messages("a", RetryFixture.PARKED, "1", "2"), messages("b", DUE, "3"));
    store.keys.retry("a");
    fixture.sql("delete from bowline_retry_message where row_id = 1");
    assertEquals(List.of(), store.lease(2));
    assertEquals(List.of("2"), store.ids("a"));
    store.finish(store.lease(2));
    assertEquals(0, store.keys.summary().keys());
  }

  @Test
  void theKeysOfManyLanesAreReadWithFewStatements() {
    RetryQueues queues = JdbcRetryStore.in(fixture.database).queues(fixture.topic, "billing");
    Map<Integer, Long> versions = new HashMap<>();
    for (int lane = 0; lane < 40; lane++) {
      queues.claim(lane);
      queues.append(lane, OptionalLong.empty(), List.of(messages("k" + lane, DUE, "1")));
      versions.put(lane, RetryQueues.NO_VERSION);
    }
    SteppedSource twentieth = new SteppedSource(fixture.database, 20, _ -> {});
    var read =
        JdbcRetryStore.in(twentieth.source()).queues(fixture.topic, "billing").entered(versions);
    assertFalse(twentieth.wasReached());
    assertEquals(versions.keySet(), read.keySet());
    read.forEach((lane, stored) -> assertEquals(Set.of("k" + lane), stored.keys()));
  }

  /** The rows come back, as if their member had died before it deleted them. */
  @Test
  void aStoredMessageThatRunsTwiceTakesEffectOnceWithAnInbox() throws Exception {
    StoredKeys keys = JdbcRetryStore.in(fixture.database).keys(fixture.topic, "billing");
    try (Bowline bowline = Bowline.connect(broker);
        JdbcInbox inbox = JdbcInbox.in(fixture.database, "billing").open()) {
      ReliableConsumer failing = consumer(bowline).start(inbox.handler(this::deductAndFail));
      ReliableProducer producer = bowline.producer("trade").open();
      for (String id : List.of("m1", "m2")) {
        producer.send(Message.to(fixture.topic).key("user-7").id(id).text(id)).join();
      }
      Patience.until(
          "both are stored", () -> keys.find("user-7").map(StoredKey::messages).orElse(0L) == 2);
      failing.close();
      assertEquals(0, fixture.paid("user-7"));
      assertTrue(keys.retry("user-7"));
      List<String> tables = List.of("bowline_retry_key", "bowline_retry_message");
      for (String table : tables) {
        fixture.sql("create table kept_%s as select * from %1$s".formatted(table));
      }
      drain(bowline, inbox, keys);
      for (String table : tables) {
        fixture.sql("insert into %s select * from kept_%1$s".formatted(table));
      }
      drain(bowline, inbox, keys);
      assertEquals(2, inbox.duplicates());
      assertEquals(List.of(1, 1), List.of(fixture.effects("m1"), fixture.effects("m2")));
    }
  }

  private void deductAndFail(Received message, Connection connection) throws SQLException {
    fixture.deduct(message, connection);
    throw new IllegalStateException("a test");
  }

  private void drain(Bowline bowline, JdbcInbox inbox, StoredKeys keys) {
    ReliableConsumer consumer = consumer(bowline).start(inbox.handler(fixture::deduct));
    Patience.until("the store is empty", () -> keys.summary().keys() == 0);
    consumer.close();
  }
}
