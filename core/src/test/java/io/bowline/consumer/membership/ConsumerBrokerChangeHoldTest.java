// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.retrystore.RetryStoreFixture;
import io.bowline.consumer.retrystore.TroubledRetryStore;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.RollCallState;
import io.bowline.retrystore.RetryQueues;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.transport.Cluster;
import io.bowline.transport.ManualMachine;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * A consumer handles nothing while its store says that its topic is on another broker, or that its
 * group is paused.
 */
class ConsumerBrokerChangeHoldTest {
  private static final BrokerIdentity OTHER =
      new BrokerIdentity("other", Set.of("other:0"), new Cluster("", Set.of("other"), Set.of("1")));

  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 2).identified();
  private final ManualMachine machine = new ManualMachine();
  private final TroubledRetryStore retries = new TroubledRetryStore();
  private final Records records = new Records();
  private final AtomicInteger joins = new AtomicInteger();

  /** A retry store that records the broker of its group. */
  private final class Records implements RetryStore, PlacementStore, PlacementStore.Source {
    final AtomicInteger reads = new AtomicInteger();
    final Map<GroupOrOutbox, TopicBrokerPlacement> here = new ConcurrentHashMap<>();
    volatile boolean elsewhere;
    volatile boolean failsSharedReads;
    volatile @Nullable RuntimeException failure;
    final AtomicReference<@Nullable GroupPause> pause = new AtomicReference<>();

    @Override
    public List<TopicBrokerPlacement> read(GroupOrOutbox owner) {
      reads.incrementAndGet();
      return find(owner);
    }

    @Override
    public GroupRecords readGroups(List<GroupOrOutbox> groups) {
      reads.incrementAndGet();
      RuntimeException outage = failure;
      if (outage != null) {
        throw outage;
      }
      if (failsSharedReads && groups.size() > 1) {
        throw new IllegalStateException("The record of another group is damaged");
      }
      return new GroupRecords(
          groups.stream().flatMap(owner -> find(owner).stream()).toList(),
          Stream.ofNullable(pause.get()).toList());
    }

    @Override
    public boolean compareAndSetPause(
        String group, @Nullable GroupPause expected, @Nullable GroupPause next) {
      return pause.compareAndSet(expected, next);
    }

    private List<TopicBrokerPlacement> find(GroupOrOutbox owner) {
      return elsewhere && owner.name().equals("billing")
          ? List.of(
              new TopicBrokerPlacement(
                  owner,
                  "orders",
                  TopicBrokerPlacement.MoveState.SETTLED,
                  OTHER,
                  2,
                  null,
                  Set.of()))
          : Stream.ofNullable(here.get(owner)).toList();
    }

    @Override
    public List<TopicBrokerPlacement> readAll() {
      return List.copyOf(here.values());
    }

    @Override
    public boolean compareAndSet(
        @Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
      here.put(next.owner(), next);
      return true;
    }

    @Override
    public Optional<PlacementStore> placements() {
      return Optional.of(this);
    }

    @Override
    public StoredKeys keys(String topic, String group) {
      return retries.keys(topic, group);
    }

    @Override
    public RetryQueues queues(String topic, String group) {
      return retries.queues(topic, group);
    }

    @Override
    public Set<String> groups(String topic) {
      return retries.groups(topic);
    }
  }

  private ReliableConsumer start() {
    return start(broker.connected());
  }

  private ReliableConsumer start(Connected connected) {
    return start(connected, "billing");
  }

  private ReliableConsumer start(Connected connected, String group) {
    broker.subscribing(joins::incrementAndGet);
    return new ConsumerBuilder(connected.machine(machine), "orders", group)
        .retry(RetryStoreFixture.attempts(3))
        .retryStore(records, Duration.ofSeconds(5))
        .start(_ -> {});
  }

  private void awaitFurtherChecks() {
    int reads = records.reads.get();
    machine.runUntil("it has read the record again", () -> records.reads.get() > reads + 3);
  }

  @Test
  void aMemberLeavesWhenItsTopicHasMovedAndReturnsWithIt() throws InterruptedException {
    ReliableConsumer consumer = start();
    try {
      ScriptedSubscription first = broker.nextSubscription();
      first.deliver("a", "a1");
      ConsumerFixture.awaitAccepted(first, "a1");

      records.elsewhere = true;
      machine.runUntil("it has left", first::isClosed);
      awaitFurtherChecks();
      assertEquals(1, joins.get());

      records.elsewhere = false;
      machine.runUntil("it has joined again", () -> joins.get() > 1);
      ScriptedSubscription second = broker.nextSubscription();
      second.deliver("a", "a2");
      ConsumerFixture.awaitAccepted(second, "a2");
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void tenConsumersReadAsOftenAsOneAndOnlyThatOfAMovedGroupLeaves() throws InterruptedException {
    List<ReliableConsumer> consumers = new ArrayList<>();
    try {
      List<ScriptedSubscription> others = new ArrayList<>();
      while (consumers.size() < 9) {
        consumers.add(start(broker.connected(), "other" + consumers.size()));
        others.add(broker.nextSubscription());
      }
      machine.advance(Duration.ofDays(100)); // the clock of each consumer starts at zero
      consumers.add(start());
      ScriptedSubscription billing = broker.nextSubscription();
      int before = records.reads.get();
      SteadyClock clock = machine.newClock();
      machine.runUntil("the store was read often", () -> records.reads.get() >= before + 30);
      // Each may read once by itself, if it has started after the last shared read.
      Duration passed = Duration.ofNanos(clock.nanos());
      assertTrue(passed.toSeconds() >= 15 * 5, () -> "30 reads in " + passed);

      records.elsewhere = true;
      machine.runUntil("the moved group has left", billing::isClosed);
      assertTrue(others.stream().noneMatch(ScriptedSubscription::isClosed));
    } finally {
      consumers.forEach(consumer -> machine.runUntilDone(consumer::close));
    }
  }

  @Test
  void aMemberReadsByItselfIfTheSharedReadFails() throws InterruptedException {
    records.failsSharedReads = true;
    ReliableConsumer consumer = start();
    ScriptedSubscription first = broker.nextSubscription();
    ReliableConsumer other = start(broker.connected(), "other");
    try {
      awaitFurtherChecks();
      records.elsewhere = true;
      machine.runUntil("it has left", first::isClosed);
    } finally {
      machine.runUntilDone(consumer::close);
      machine.runUntilDone(other::close);
    }
  }

  private void pauseGroup() {
    records.pause.set(new GroupPause("billing", "anna", Instant.EPOCH, "release 41", Set.of()));
  }

  private static boolean isPausedWithGroup(ReliableConsumer consumer) {
    return consumer.health().reason().contains("anna has paused the whole group");
  }

  @Test
  void aPausedGroupLeavesConfirmsAndAsksItsStoreNoMoreOften() throws InterruptedException {
    ReliableConsumer consumer = start();
    try {
      ScriptedSubscription first = broker.nextSubscription();
      assertReadsEveryFiveSeconds();
      pauseGroup();
      machine.runUntil("it has left", first::isClosed);
      awaitFurtherChecks();

      assertEquals(Set.of("orders"), Objects.requireNonNull(records.pause.get()).confirmedTopics());
      assertEquals(Health.Status.DEGRADED, consumer.health().status());
      assertTrue(isPausedWithGroup(consumer), consumer.health()::reason);
      assertReadsEveryFiveSeconds();
      assertEquals(1, joins.get());

      records.pause.set(null);
      machine.runUntil("it has joined again", () -> joins.get() > 1);
      ScriptedSubscription second = broker.nextSubscription();
      second.deliver("a", "a1");
      ConsumerFixture.awaitAccepted(second, "a1");
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void aSlowCallEndsAndIsAcknowledgedBeforeAPausedConsumerLeaves() throws InterruptedException {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch mayEnd = new CountDownLatch(1);
    ReliableConsumer consumer =
        new ConsumerBuilder(broker.connected().machine(machine), "orders", "billing")
            .retry(RetryStoreFixture.attempts(3))
            .retryStore(records, Duration.ofSeconds(5))
            .start(_ -> {
              begun.countDown();
              mayEnd.await();
            });
    try {
      ScriptedSubscription subscription = broker.nextSubscription();
      subscription.deliver("a", "a1");
      machine.runUntil("the call has begun", () -> begun.getCount() == 0);
      pauseGroup();
      machine.runUntil("it knows the pause", () -> isPausedWithGroup(consumer));
      assertReadsEveryFiveSeconds();
      assertFalse(subscription.isClosed());

      mayEnd.countDown();
      ConsumerFixture.awaitAccepted(subscription, "a1");
      machine.runUntil("it has left", subscription::isClosed);
    } finally {
      mayEnd.countDown();
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void theAgeOfAPauseDoesNotIncludeThatOfTheConsumer() {
    SteadyClock clock = machine.newClock();
    ReliableConsumer consumer = start();
    try {
      machine.advance(Duration.ofDays(1));
      records.pause.set(new GroupPause("billing", "anna", clock.instant(), "release 41", Set.of()));
      machine.runUntil("it knows the pause", () -> isPausedWithGroup(consumer));
      String reason = consumer.health().reason();
      assertTrue(reason.matches(".*paused for (\\d{1,2} min )?[\\d.]+ m?s: .*"), reason);
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  private void assertReadsEveryFiveSeconds() {
    SteadyClock clock = machine.newClock();
    int before = records.reads.get();
    machine.runUntil("the store was read often", () -> records.reads.get() >= before + 10);
    Duration passed = Duration.ofNanos(clock.nanos());
    assertTrue(passed.toSeconds() >= 8 * 5, () -> "10 reads in " + passed);
  }

  @Test
  void aStartWithoutTheStoreWaitsForItsAnswerAndThenObeysThePause() {
    pauseGroup();
    records.failure = new IllegalStateException("The database is away");
    ReliableConsumer consumer = start();
    try {
      awaitFurtherChecks();
      records.failure = null;
      machine.runUntil("it knows the pause", () -> isPausedWithGroup(consumer));
      awaitFurtherChecks();
      assertEquals(0, joins.get());
      assertEquals(0, retries.calls("lease"));
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void aPauseOutlastsAStoreThatIsAwayOrUnreadableAndStillEnds() {
    pauseGroup();
    ReliableConsumer consumer = start();
    try {
      RuntimeException away = new IllegalStateException("The database is away");
      records.failure = away;
      awaitFurtherChecks();
      records.failure = new UnreadableTable("Denied", "bowline_gap_chain", "grant it", false, away);
      awaitFurtherChecks();
      assertEquals(0, joins.get());

      records.pause.set(null);
      records.failure = null;
      machine.runUntil("it has joined", () -> joins.get() > 0);
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void thePausesOfAnInstanceAndOfItsGroupDoNotEndEachOther() {
    pauseGroup();
    ReliableConsumer consumer = start();
    try {
      consumer.pause("a thread dump");
      consumer.resume();
      assertTrue(isPausedWithGroup(consumer), consumer.health()::reason);
      assertFalse(consumer.isPaused());

      consumer.pause("a heap dump");
      assertTrue(isPausedWithGroup(consumer) && consumer.health().reason().contains("a heap dump"));
      records.pause.set(null);
      machine.runUntil("the group goes on", () -> !isPausedWithGroup(consumer));
      assertTrue(consumer.isPaused());
      assertTrue(consumer.health().reason().contains("a heap dump"), consumer.health()::reason);
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void aMemberAnswersARollCallThatIsRepeatedAtOnce() {
    GroupOrOutbox group = GroupOrOutbox.group("billing", "orders");
    ReliableConsumer consumer = start();
    try {
      for (int call = 0; call < 2; call++) {
        records.here.computeIfPresent(group, (_, one) -> one.withRollCall(RollCallState.ASKED));
        machine.runUntil(
            "it has answered",
            () -> records.readAll().getFirst().rollCall() == RollCallState.ANSWERED);
      }
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void aConsumerInMemoryLeasesNoMessageOfARealBrokerEvenIfAChangeIsAccepted() {
    records.elsewhere = true;
    Connected memory = broker.connectedInMemory();
    memory.state().acceptChange(true);
    ReliableConsumer consumer = start(memory);
    try {
      awaitFurtherChecks();
      assertEquals(0, joins.get());
      assertEquals(0, retries.calls("lease"));
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }

  @Test
  void aConsumerThatStartsOnTheWrongBrokerLeasesNoStoredMessage() {
    records.elsewhere = true;
    ReliableConsumer consumer = start();
    try {
      awaitFurtherChecks();
      assertEquals(0, joins.get());
      assertEquals(0, retries.calls("lease"));

      records.elsewhere = false;
      machine.runUntil("it looks for stored messages", () -> retries.calls("lease") > 0);
    } finally {
      machine.runUntilDone(consumer::close);
    }
  }
}
