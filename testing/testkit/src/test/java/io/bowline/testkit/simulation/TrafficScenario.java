// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.message.Lanes;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Orders of two alternating types arrive at a steady pace, perhaps behind a backlog, and the
 * members of a group pass them to a partner that fails.
 */
final class TrafficScenario {
  private static final int RATE_LIMIT_PER_SECOND = 90;
  private static final String ORDER_HEADER = "order";

  /** How often the gauges are read, and how long they must be set before an alert fires. */
  private static final Duration SCRAPE_INTERVAL = ofSeconds(30);

  private static final Duration ALERT_AFTER = ofMinutes(2);

  enum Setup {
    DEFAULTS,
    BATCHES,
    BATCHES_ACROSS_KEYS,
    SHARED_TRANSACTIONS,
    RETRY_STORE,
    BREAKER,
    BREAKER_AND_RETRY_STORE,
    SET_ATTEMPTS,
    LONG_BACKOFF,
    RATE_LIMIT,
    NO_DEAD_LETTERS
  }

  /**
   * The orders of a topic.
   *
   * @param backlog how many of them are there at the start
   * @param interval the time between the others
   * @param queues how many RocketMQ queues the topic has; 0 for a broker with eight plain lanes
   */
  record Traffic(int orders, int backlog, Duration interval, int keys, int queues) {}

  interface Partner {
    void call(int order, Duration now) throws Exception;
  }

  /**
   * What came of the orders.
   *
   * @param lastLetterAt since the start; zero if there is no dead letter
   * @param backlogEndedAt when the last order of the backlog was handled or became a dead letter
   * @param pagedAt when a paging alert fired first; null if none did
   * @param lastPagedAt when it was last seen to fire; zero if it never did
   * @param healthAtPage the reasons of health at that time
   */
  record Result(
      int deadLetters,
      Duration lastLetterAt,
      Duration backlogEndedAt,
      @Nullable Duration pagedAt,
      Duration lastPagedAt,
      String healthAtPage) {}

  private final VirtualTimeScheduler time;
  private final SimulationLedger ledger;
  private final SimulatedBroker broker;
  private final SimulatedMachine service;
  private final InMemoryRetryStore store;
  private final MeterRegistry meters = new SimpleMeterRegistry();
  private final Traffic traffic;
  private final List<ReliableConsumer> members = new ArrayList<>();
  private final Set<Integer> handled = new HashSet<>();
  private final Map<Integer, Integer> lastOrderByKey = new HashMap<>();
  private final List<Integer> overtaken = new ArrayList<>();
  private final Set<Integer> deadLetters = new HashSet<>();
  private Duration lastLetterAt = Duration.ZERO;
  private Duration backlogEndedAt = Duration.ZERO;
  private Duration gaugesClearAt = Duration.ZERO;
  private @Nullable Duration pagedAt;
  private Duration lastPagedAt = Duration.ZERO;
  private String healthAtPage = "";

  /** Orders of 200 keys without a backlog. */
  TrafficScenario(long seed, int orders, Duration interval) {
    this(seed, new Traffic(orders, 0, interval, 200, 0));
  }

  TrafficScenario(long seed, Traffic traffic) {
    this.traffic = traffic;
    int lanes = traffic.queues() == 0 ? 8 : traffic.queues();
    time = new VirtualTimeScheduler(seed);
    ledger = new SimulationLedger(time);
    service = createMachine("service");
    store = new InMemoryRetryStore(service.newClock());
    broker = new SimulatedBroker(time, createMachine("broker"), ledger, BrokerFlaw.NONE);
    broker.createTopic(SimulatedBroker.TOPIC, lanes);
    broker.createTopic(SimulatedBroker.DEAD_LETTER_TOPIC, 1);
    for (int order = 0; order < traffic.orders(); order++) {
      String id = "" + order;
      String key = "k" + order % traffic.keys();
      Map<String, String> headers =
          Map.of(ORDER_HEADER, id, "bowline-type", order % 2 == 0 ? "placed" : "paid");
      Outgoing message =
          new Outgoing(id, SimulatedBroker.TOPIC, Lanes.of(key, lanes), key, headers, new byte[1]);
      ledger.recordSent(id, new SimulationLedger.SentMessage("shop", key, order));
      if (order < traffic.backlog()) {
        broker.store(message, false);
      } else {
        time.schedule(
            broker.machine(),
            traffic.interval().multipliedBy(order - traffic.backlog()),
            () -> broker.store(message, false));
      }
    }
    ledger.setMessageStoredListener(letter -> {
      if (letter.topic().equals(SimulatedBroker.DEAD_LETTER_TOPIC) && letter.key() != null) {
        int order = Integer.parseInt(Objects.requireNonNull(letter.headers().get(ORDER_HEADER)));
        deadLetters.add(order);
        recordEnd(order);
        lastLetterAt = now();
      }
    });
  }

  private SimulatedMachine createMachine(String name) {
    return new SimulatedMachine(
        name, time, failure -> ledger.recordViolation("a thread ended by " + failure));
  }

  private Duration now() {
    return Duration.ofNanos(time.nowNanos());
  }

  private void recordEnd(int order) {
    if (order < traffic.backlog()) {
      backlogEndedAt = now();
    }
  }

  /** The numbers of the orders that have become dead letters. */
  Set<Integer> deadLetters() {
    return deadLetters;
  }

  /** Lets a further member join at this time. */
  void addMemberAt(Duration at, Setup setup, Partner partner) {
    time.schedule(
        service, at, () -> service.start(() -> members.add(startMember(setup, partner)), "start"));
  }

  /** Pauses the first member for this span. */
  void pauseBetween(Duration from, Duration to) {
    time.schedule(service, from, () -> members.getFirst().pause());
    time.schedule(service, to, () -> members.getFirst().resume());
  }

  /** Runs until each order is handled or a dead letter, and checks that no key was reordered. */
  Result play(Setup setup, Partner partner) {
    int orders = traffic.orders();
    addMemberAt(Duration.ZERO, setup, partner);
    time.schedule(service, SCRAPE_INTERVAL, this::scrape);
    try {
      time.runUntil(() -> handled.size() + deadLetters.size() >= orders, ofMinutes(150));
    } finally {
      time.crash(service);
      time.crash(broker.machine());
    }
    assertEquals(orders, handled.size() + deadLetters.size(), "orders that have ended");
    assertEquals(List.of(), overtaken, "orders that took effect after later ones of their keys");
    return new Result(
        deadLetters.size(), lastLetterAt, backlogEndedAt, pagedAt, lastPagedAt, healthAtPage);
  }

  private void scrape() {
    if (!isSet("bowline.consumer.outage") && !isSet("bowline.consumer.circuit.open")) {
      gaugesClearAt = now();
    } else if (now().minus(gaugesClearAt).compareTo(ALERT_AFTER) > 0) {
      lastPagedAt = now();
      if (pagedAt == null) {
        pagedAt = now();
        healthAtPage = members.getFirst().health().reason();
      }
    }
    time.schedule(service, SCRAPE_INTERVAL, this::scrape);
  }

  private boolean isSet(String gauge) {
    return meters.get(gauge).gauges().stream().mapToDouble(Gauge::value).sum() > 0;
  }

  private ReliableConsumer startMember(Setup setup, Partner partner) {
    SimulatedFaultRates network = new SimulatedFaultRates(time);
    network.endFaults();
    Transport client =
        PartnerScenario.withLongerPolls(new SimulatedTransport(broker, service, network));
    Connected connected =
        new Connected(
                traffic.queues() == 0 ? client : BatchedLanes.of(client),
                TransportConfig.of(BrokerAddress.parse("simulated://broker")),
                _ -> {})
            .machine(service)
            .telemetry(Telemetry.NONE.meters(meters));
    ConsumerBuilder builder = new ConsumerBuilder(connected, SimulatedBroker.TOPIC, "group");
    if (setup != Setup.NO_DEAD_LETTERS) {
      builder.deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC);
    }
    if (setup == Setup.LONG_BACKOFF) {
      ConsumerInternals.of(builder).setBackoff(ofSeconds(1), ofMinutes(10));
    }
    if (setup == Setup.RETRY_STORE || setup == Setup.BREAKER_AND_RETRY_STORE) {
      builder.retryStore(store, ofMillis(100));
    }
    if (setup == Setup.BREAKER || setup == Setup.BREAKER_AND_RETRY_STORE) {
      builder.circuitBreaker(CircuitBreaker.after(10).backoff(ofSeconds(1), ofSeconds(10)));
    }
    if (setup == Setup.RATE_LIMIT) {
      builder.rateLimit(RATE_LIMIT_PER_SECOND);
    }
    if (setup == Setup.SET_ATTEMPTS) {
      builder.retry(Retry.attempts(Retry.DEFAULT_ATTEMPTS));
    }
    BatchHandler handler = batch -> handle(batch, partner);
    return switch (setup) {
      case BATCHES -> builder.startBatches(10, handler);
      case BATCHES_ACROSS_KEYS -> builder.startBatchesAcrossKeys(10, handler);
      case SHARED_TRANSACTIONS ->
          ConsumerInternals.of(builder)
              .startSharingTransactions(10, handler, IllegalStateException::new);
      default -> builder.start(order -> handle(List.of(order), partner));
    };
  }

  private void handle(List<Received> batch, Partner partner) throws Exception {
    service.sleepInVirtualTime(time.randomDurationUpTo(20));
    List<Integer> numbers =
        batch.stream()
            .map(
                order -> Integer.valueOf(Objects.requireNonNull(order.headers().get(ORDER_HEADER))))
            .toList();
    for (int order : numbers) {
      partner.call(order, now());
    }
    for (int order : numbers) {
      recordEnd(order);
      if (handled.add(order)
          && lastOrderByKey.merge(order % traffic.keys(), order, Math::max) > order) {
        overtaken.add(order);
      }
    }
  }
}
