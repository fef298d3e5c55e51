// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.cli.TwoTeams.Broker;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.ReleasedBuild;
import io.bowline.testkit.engine.Seed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A busy pair goes through the events of ordinary operation in a seeded order, and raises nothing.
 * Each run ends with one real loss, which shows that its checks were on.
 */
@Tag("long")
@ExtendWith(Seed.class)
final class HealthyTeamsIT {
  private static final int RUNS_PER_BROKER = 7;

  /** Checks come every 2 s, which is also the margin between a send and its record. */
  private static final Duration RECONCILE_EVERY = Duration.ofSeconds(20);

  private static final int MILLIS_BETWEEN_ORDERS = 200;

  /** So many orders take longer than three checks. */
  private static final int ORDERS_OF_A_WHILE = 35;

  private enum Event {
    RELAY_RESTART,
    MEMBER_RESTART,
    BACKLOG,
    PAUSE,
    DEAD_LETTERS,
    NEW_GROUP,
    RELAY_OF_LAST_RELEASE,
    MEMBER_OF_LAST_RELEASE
  }

  @ParameterizedTest
  @EnumSource
  void aHealthyBusyPairRaisesNothing(Broker broker) {
    ReleasedBuild.requireFolder();
    long first = Seed.value() + broker.name().hashCode();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Executable> runs =
          LongStream.range(first, first + RUNS_PER_BROKER)
              .mapToObj(seed -> threads.submit(() -> run(broker, seed)))
              .<Executable>map(run -> run::get)
              .toList();
      assertAll(runs);
    }
  }

  private static void run(Broker broker, long seed) {
    Random random = new Random(seed);
    List<Event> events = new ArrayList<>(List.of(Event.values()));
    Collections.shuffle(events, random);
    try (TwoTeams teams = new TwoTeams(broker)) {
      new Run(teams, random).play(events);
    } catch (Exception | AssertionError failure) {
      throw new AssertionError("Seed " + seed + " with " + events + ": " + failure, failure);
    }
  }

  private static final class Run {
    private final TwoTeams teams;
    private final Random random;
    private final String newGroup;
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private final Set<String> gapsOfLastRelease = ConcurrentHashMap.newKeySet();
    private AutoCloseable relay;
    private ReliableConsumer member;

    Run(TwoTeams teams, Random random) {
      this.teams = teams;
      this.random = random;
      this.newGroup = teams.group + "-new";
      teams.reconcileEvery = RECONCILE_EVERY;
      teams.ensure();
      relay = teams.startRelay();
      member = teams.startMember(teams.group);
    }

    void play(List<Event> events) throws Exception {
      try (ScheduledExecutorService customers = Executors.newSingleThreadScheduledExecutor()) {
        Future<?> traffic =
            customers.scheduleWithFixedDelay(
                () -> order("order"), 0, MILLIS_BETWEEN_ORDERS, TimeUnit.MILLISECONDS);
        for (Event event : events) {
          awaitOrders(1 + random.nextInt(10));
          perform(event);
        }
        traffic.cancel(false);
      }
      sent.addAll(teams.send("order", 0));
      teams.awaitHandled(sent);
      member.close();
      teams.send("lost", 0);
      teams.lose(teams.topic, teams.group, 1);
      restartRelay();
      member = teams.startMember(teams.group);
      Patience.until("a loss is reported", () -> !teams.reported.isEmpty());
      Patience.until("the new group has read watermarks", () -> teams.confirmed(newGroup) > 0);
      assertFalse(
          Patience.holdsWithin(RECONCILE_EVERY, () -> teams.reported.size() > 1),
          teams.reported::toString);
      assertEquals(
          List.of(teams.group + " lane 0: 1"),
          teams.reported.stream()
              .map(gap ->
                  "%s lane %d: %d".formatted(gap.group(), gap.lane(), gap.to() - gap.from() + 1))
              .toList());
      assertEquals(1, teams.gaps(teams.group).size(), () -> teams.gaps(teams.group).toString());
      assertEquals(List.of(), teams.gaps(newGroup));
      assertEquals(Set.of(), gapsOfLastRelease);
    }

    /** Half of the orders go to lane 0, and few to the last, so that some lanes are often idle. */
    private void order(String kind) {
      int lane = Math.min(Integer.numberOfTrailingZeros(random.nextInt()), TwoTeams.LANES - 1);
      sent.add(teams.append(kind, lane));
    }

    private void awaitOrders(int count) {
      int goal = sent.size() + count;
      Patience.until("customers order", () -> sent.size() >= goal);
    }

    private void restartRelay() throws Exception {
      relay.close();
      relay = teams.startRelay();
    }

    private void perform(Event event) throws Exception {
      switch (event) {
        case RELAY_RESTART -> restartRelay();
        case MEMBER_RESTART -> {
          ReliableConsumer next = teams.startMember(teams.group);
          awaitOrders(10);
          member.close();
          member = next;
        }
        case BACKLOG -> {
          member.close();
          awaitOrders(ORDERS_OF_A_WHILE);
          restartRelay();
          member = teams.startMember(teams.group);
        }
        case PAUSE -> {
          member.pause();
          awaitOrders(10);
          restartRelay();
          awaitOrders(2 * ORDERS_OF_A_WHILE);
          member.resume();
        }
        case DEAD_LETTERS -> List.of("bad", "bad", "bad").forEach(this::order);
        case NEW_GROUP -> {
          teams.startMember(newGroup);
          teams.plain.admin().ensure(teams.spec().groups(teams.group, newGroup));
        }
        case RELAY_OF_LAST_RELEASE -> {
          try (var _ = LastRelease.startRelay(teams)) {
            relay.close();
            awaitOrders(ORDERS_OF_A_WHILE);
            relay = teams.startRelay();
          }
        }
        case MEMBER_OF_LAST_RELEASE -> {
          try (var _ = LastRelease.startMember(teams, teams.topic, gapsOfLastRelease)) {
            member.close();
            member = teams.startMember(teams.group);
            awaitOrders(10);
            restartRelay();
            awaitOrders(ORDERS_OF_A_WHILE);
          }
        }
      }
    }
  }
}
