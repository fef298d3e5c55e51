// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.RecordedEvents;
import io.bowline.rabbitmq.SentLedger;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the broker and the network do to sends in flight, held against what the queue has then. */
final class RabbitFailuresIT {
  private static final int LOAD = 2_000;

  /** Longer than a test waits: no outcome here comes from it. */
  private static final Duration LONG = Patience.limit().multipliedBy(3);

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final RecordedEvents events = new RecordedEvents();

  @AfterEach
  void close() {
    env.server().proxied().ifPresent(way -> way.proxy().forward());
    env.close();
  }

  @Test
  @Tag("long")
  void anExchangeDeletedUnderLoadLosesNothingConfirmed() throws IOException {
    env.ensure(1);
    SentLedger ledger = new SentLedger(env.transport());
    load(ledger, "a", LOAD / 2);
    env.plain().exchangeDelete(env.topic());
    load(ledger, "b", LOAD / 2);
    Patience.until("all sends ended", ledger::allEnded);
    assertTrue(ledger.confirmed() < LOAD, "the exchange was gone");
    env.ensure(1);
    Patience.until(
        "a send is confirmed again",
        () -> RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "again"))));
    check(ledger);
  }

  @Test
  void aQueueDeletedUnderLoadIsUnroutableAndTheOthersGoOn() throws IOException {
    env.ensure(2);
    SentLedger ledger = new SentLedger(env.transport());
    SentLedger other = new SentLedger(env.transport());
    for (int i = 0; i < LOAD; i++) {
      if (i == LOAD / 2) {
        env.plain().queueDelete(RabbitNames.queue(env.topic(), "g", 1));
      }
      other.add(env.message(1, "x" + i));
      ledger.add(env.message(0, "m" + i));
    }
    Patience.until("all sends ended", () -> ledger.allEnded() && other.allEnded());
    // RabbitMQ 4.0 may close the whole connection over it, by 541.
    assertEquals(0, ledger.failures().getOrDefault(Verdict.REFUSED, 0), "the other lane");
    Patience.until(
        "a send is proven not stored",
        () -> failure(env.message(1, "y")).verdict() == Verdict.NOT_STORED);
    Patience.until(
        "a send is confirmed again",
        () -> RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "again"))));
    check(ledger);
  }

  @Test
  void oneTooLargeIsRefusedAndTheOthersAreConfirmed() throws IOException {
    Assumptions.assumeFalse(
        env.server().origin().contains("RabbitMQ 3"), "RabbitMQ 3 takes 128 MiB");
    env.ensure(1);
    SentLedger ledger = new SentLedger(env.open(Map.of("max.message.bytes", "33554432")));
    load(ledger, "a", LOAD / 2);
    byte[] body = new byte[RabbitSettings.DEFAULT_MAX_MESSAGE_BYTES + 1];
    ledger.add(new Outgoing("large", env.topic(), 0, null, Map.of(), body));
    load(ledger, "b", LOAD / 2);
    Patience.until("all sends ended", ledger::allEnded);
    assertEquals(Map.of(Verdict.REFUSED, 1), ledger.failures(), "the large one");
    Set<String> stored = check(ledger);
    assertTrue(!stored.contains("large"));
  }

  @Test
  void aFullQueueRefusesUntilItIsDrained() throws IOException {
    env.transport().admin().ensure(TopicSpec.of(env.topic()).lanes(1));
    String queue = RabbitNames.queue(env.topic(), "g", 0);
    Map<String, Object> few =
        Map.of("x-queue-type", "quorum", "x-max-length", 10, "x-overflow", "reject-publish");
    env.plain().queueDeclare(queue, true, false, false, few);
    env.plain().queueBind(queue, env.topic(), "0");
    SentLedger ledger = new SentLedger(env.transport());
    Patience.until(
        "the full queue refuses one",
        () -> !RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "m"))));
    assertEquals(Map.of(Verdict.UNKNOWN, 1), ledger.failures(), "AMQP does not prove it");
    check(ledger);
    Patience.until(
        "the queue has room again",
        () -> RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "later"))));
  }

  @Test
  void aSendWrittenBeforeACutIsUnknownAtOnceAndStored() throws IOException {
    env.ensure(1);
    SentLedger ledger = new SentLedger(throughProxy(Map.of()));
    RabbitEnvironment.result(ledger.send(env.message(0, "before")));
    FaultProxy proxy = proxy().proxy();
    proxy.dropAnswers();
    load(ledger, "m", 100);
    String queue = RabbitNames.queue(env.topic(), "g", 0);
    Patience.until("half of them are in the queue", () -> count(queue) >= 50);
    proxy.cutAfterRequests();
    Patience.until("all sends ended", ledger::allEnded);
    proxy.forward();
    assertTrue(ledger.failures().getOrDefault(Verdict.UNKNOWN, 0) >= 50, "stored, unanswered");
    Patience.until(
        "a send is confirmed again",
        () -> RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "again"))));
    assertTrue(events.reported("lost publishing") && events.reported("restored publishing"));
    check(ledger);
  }

  @Test
  void heartbeatsNoticeAHalfOpenConnection() throws IOException {
    env.ensure(1);
    SentLedger ledger = new SentLedger(throughProxy(Map.of("heartbeat", "2")));
    RabbitEnvironment.result(ledger.send(env.message(0, "before")));
    proxy().proxy().freezePresent();
    load(ledger, "m", 100);
    printUntilEnded("A half-open connection was noticed", ledger);
    assertTrue(ledger.failures().getOrDefault(Verdict.UNKNOWN, 0) > 0, "in flight");
    Patience.until(
        "a send is confirmed on another connection",
        () -> RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "again"))));
    proxy().proxy().cutFrozen();
    check(ledger);
  }

  @Test
  void aWriteThatNeverEndsHoldsUpNoCaller() throws IOException {
    env.ensure(1);
    SentLedger ledger = new SentLedger(throughProxy(writeTimeout("600000")));
    RabbitEnvironment.result(ledger.send(large("before")));
    proxy().proxy().freezePresent();
    loadMoreThanBuffersHold(ledger);
    assertFalse(ledger.allEnded(), "all calls returned while the write was stuck");
    proxy().proxy().cutFrozen();
    Patience.until("all sends ended", ledger::allEnded);
    assertTrue(ledger.failures().getOrDefault(Verdict.NOT_STORED, 0) > 0, "never written");
    check(ledger);
  }

  /** The other connection stays half-open all the time, and no send waits for it. */
  @Test
  void aWriteThatNeverEndsIsCutAndLaterSendsGoOn() throws IOException {
    env.ensure(1);
    SentLedger ledger = new SentLedger(throughProxy(writeTimeout("1000")));
    RabbitEnvironment.result(ledger.send(large("before")));
    proxy().proxy().freezePresent();
    loadMoreThanBuffersHold(ledger);
    printUntilEnded("A stuck write was cut", ledger);
    assertTrue(ledger.failures().getOrDefault(Verdict.UNKNOWN, 0) > 0, "in flight");
    Patience.until(
        "a send is confirmed on another connection",
        () -> RabbitEnvironment.isConfirmed(ledger.send(env.message(0, "again"))));
    proxy().proxy().cutFrozen();
    check(ledger);
  }

  /** With heartbeats so far apart that they notice nothing during a test. */
  private static Map<String, String> writeTimeout(String millis) {
    return Map.of("heartbeat", "3600", "write.timeout", millis);
  }

  private void loadMoreThanBuffersHold(SentLedger ledger) {
    for (int i = 0; i < 60; i++) {
      ledger.add(large("large-" + i));
    }
  }

  /** Only after one of this size was confirmed are several written at once. */
  private Outgoing large(String id) {
    return new Outgoing(id, env.topic(), 0, null, Map.of(), new byte[1 << 20]);
  }

  @Test
  void anInterruptedCallerSendsAllTheSame() {
    env.ensure(1);
    SentLedger ledger = new SentLedger(env.transport());
    Thread.currentThread().interrupt();
    load(ledger, "m", 100);
    assertTrue(Thread.interrupted(), "the flag stays set");
    Patience.until("all sends ended", ledger::allEnded);
    assertEquals(100, ledger.confirmed());
  }

  @Test
  @Tag("long")
  void anotherNodeTakesOverWhereTheOneInUseDies() {
    try (LocalRabbit first = LocalRabbit.startNewest()) {
      env.ensure(1);
      String second = env.config().address().hosts(5672).getFirst();
      String both =
          first.address().replaceAll("\\?.*", "") + "," + second + "?address.order=listed";
      TransportConfig config = Patience.config(both).events(events);
      Transport transport = env.open(config);
      transport.admin().ensure(new TopicSpec(env.topic(), 1, List.of("g")));
      RabbitEnvironment.result(transport.send(env.message(0, "to the first")));
      assertEquals(0, count(RabbitNames.queue(env.topic(), "g", 0)), "at the second");
      first.kill();
      Patience.until(
          "the second node confirms",
          () -> RabbitEnvironment.isConfirmed(transport.send(env.message(0, "m"))));
      assertTrue(count(RabbitNames.queue(env.topic(), "g", 0)) > 0, "at the second");
    }
  }

  private TransportException failure(Outgoing message) {
    return RabbitEnvironment.failureOf(() -> env.transport().send(message));
  }

  private void load(SentLedger ledger, String prefix, int count) {
    for (int i = 0; i < count; i++) {
      ledger.add(env.message(0, prefix + i));
    }
  }

  private static void printUntilEnded(String what, SentLedger ledger) {
    long start = System.nanoTime();
    Patience.until("all sends ended", ledger::allEnded);
    long millis = (System.nanoTime() - start) / 1_000_000;
    System.out.printf("[bowline] %s after %d ms%n", what, millis);
  }

  private Proxied proxy() {
    Optional<Proxied> proxied = env.server().proxied();
    Assumptions.assumeTrue(proxied.isPresent(), "needs a proxy before the broker");
    return proxied.orElseThrow();
  }

  private Transport throughProxy(Map<String, String> properties) {
    Map<String, String> all = new HashMap<>(properties);
    TransportConfig config =
        Patience.config(proxy().address()).confirmTimeout(LONG).events(events).properties(all);
    return env.open(config);
  }

  private long count(String queue) {
    try {
      return env.plain().messageCount(queue);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Set<String> check(SentLedger ledger) throws IOException {
    return ledger.checkAgainst(env.plainChannel(), RabbitNames.queue(env.topic(), "g", 0));
  }
}
