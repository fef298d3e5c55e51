// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.consumer.engine.framework.SharedConcurrency;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Two consumers handle given traffic, with one protection or with none. */
final class ProtectionScenario {
  static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://simulation"));

  private static final CircuitBreaker BREAKER =
      CircuitBreaker.after(10).backoff(ofMillis(200), ofSeconds(1));

  /** After this the breaker gives up. */
  static final Duration LIMIT = ofSeconds(30);

  /** Longer than all attempts of a message, and shorter than the breaker's patience. */
  private static final Duration OUTAGE = ofSeconds(15);

  enum Protection {
    NONE,
    BREAKER,
    BREAKER_OF_NAMED_FAILURES,
    RATE_LIMIT,
    SHARED_CONCURRENCY,
    SMALL_MEMORY,
    BREAKER_AND_SMALL_MEMORY,
    ALL
  }

  enum Calls {
    SINGLE,
    ORDERED_LANES,
    BATCHES,
    BATCHES_ACROSS_KEYS
  }

  enum Trouble {
    /** Bad messages fail as a bug does. */
    BUG,
    /** Bad messages fail exactly as all do in an outage. */
    REFUSAL,
    /** No message is bad, but all calls fail for a while. */
    OUTAGE
  }

  /**
   * @param bad the numbers of the messages that fail, unless the trouble is an outage
   * @param pause between two messages
   */
  record Traffic(
      Calls calls, Trouble trouble, int keys, int messages, Set<Integer> bad, Duration pause) {

    static Traffic draw(Calls calls, Trouble trouble, Random random) {
      int keys = List.of(1, 2, 20).get(random.nextInt(3));
      Duration pause = ofMillis(List.of(0, 20, 4_000).get(random.nextInt(3)));
      int messages = pause.toSeconds() > 0 ? 8 : 60;
      // Often each key begins with a bad message, so that no good one can run.
      int run = Math.min(keys + random.nextInt(3), messages / 2);
      int first = random.nextBoolean() ? 0 : random.nextInt(messages - run);
      Set<Integer> bad = new TreeSet<>();
      if (trouble != Trouble.OUTAGE) {
        IntStream.range(first, first + run).forEach(bad::add);
      }
      return new Traffic(calls, trouble, keys, messages, bad, pause);
    }

    /** So many bad messages that look like an outage, and then 20 good ones. */
    static Traffic burst(Calls calls, int keys, int bad) {
      Set<Integer> numbers = IntStream.range(0, bad).boxed().collect(Collectors.toSet());
      return new Traffic(calls, Trouble.REFUSAL, keys, bad + 20, numbers, Duration.ZERO);
    }
  }

  /**
   * @param unfinished the numbers of the messages that neither took effect nor became dead letters
   * @param goodButDead the numbers of the good messages that became dead letters
   */
  record Result(Set<Integer> unfinished, Set<Integer> goodButDead, List<String> wrongs) {}

  private final Traffic traffic;
  private final Protection protection;
  private final VirtualTimeScheduler time;
  private final SimulatedBroker broker;
  private final SimulationLedger ledger;
  private final SimulatedFaultRates network;
  private final List<SimulatedMachine> machines = new ArrayList<>();
  private final Set<Integer> unfinished = new TreeSet<>();
  private final Set<Integer> goodButDead = new TreeSet<>();
  private final Map<String, Integer> lastOfKey = new HashMap<>();
  private long outageEnds;
  private long sendingBegan;
  private long lastEffect;
  private int running;

  ProtectionScenario(long seed, Traffic traffic, Protection protection) {
    this.traffic = traffic;
    this.protection = protection;
    time = new VirtualTimeScheduler(seed);
    network = new SimulatedFaultRates(time);
    network.endFaults();
    ledger = new SimulationLedger(time);
    ledger.setMessageStoredListener(message -> {
      if (message.topic().equals(SimulatedBroker.DEAD_LETTER_TOPIC)) {
        deadLettered(Integer.parseInt(message.messageId()));
      }
    });
    broker = new SimulatedBroker(time, machine("broker"), ledger, BrokerFlaw.NONE);
    broker.createTopic(SimulatedBroker.TOPIC, 2);
    broker.createTopic(SimulatedBroker.DEAD_LETTER_TOPIC, 1);
  }

  private SimulatedMachine machine(String name) {
    SimulatedMachine machine =
        new SimulatedMachine(
            name, time, failure -> ledger.recordViolation("a thread ended by " + failure));
    machines.add(machine);
    return machine;
  }

  private Connected connect(SimulatedMachine machine) {
    return new Connected(new SimulatedTransport(broker, machine, network), CONFIG, _ -> {})
        .machine(machine);
  }

  private boolean has(Protection wanted) {
    return protection == wanted
        || protection == Protection.ALL
        || (protection == Protection.BREAKER_AND_SMALL_MEMORY
            && (wanted == Protection.BREAKER || wanted == Protection.SMALL_MEMORY));
  }

  Result play() {
    try {
      SimulatedMachine service = machine("service");
      SharedConcurrency shared = new SharedConcurrency(1, time::nowNanos);
      for (int i = 0; i < 2; i++) {
        service.start(() -> consume(service, shared), "start");
      }
      time.runUntil(() -> false, ofSeconds(3));
      if (traffic.trouble == Trouble.OUTAGE) {
        outageEnds = time.nowNanos() + OUTAGE.toNanos();
      }
      IntStream.range(0, traffic.messages).forEach(unfinished::add);
      SimulatedMachine shop = machine("shop");
      sendingBegan = time.nowNanos();
      shop.start(() -> produce(shop), "shop");
      time.runUntil(unfinished::isEmpty, ofMinutes(10));
      return new Result(unfinished, goodButDead, ledger.toResult(0).wrongs());
    } finally {
      machines.forEach(time::crash);
    }
  }

  /** The virtual time from the first send until the last good message was handled. */
  Duration goodOnesTook() {
    return Duration.ofNanos(lastEffect - sendingBegan);
  }

  private void produce(SimulatedMachine shop) {
    ReliableProducer producer = new ProducerBuilder(connect(shop), "shop").open();
    for (int i = 0; i < traffic.messages; i++) {
      String key = "k" + i % traffic.keys;
      ledger.recordSent("" + i, new SimulationLedger.SentMessage("shop", key, i));
      var _ = producer.send(Message.to(SimulatedBroker.TOPIC).id("" + i).key(key));
      shop.sleepInVirtualTime(traffic.pause);
    }
  }

  private void consume(SimulatedMachine service, SharedConcurrency shared) {
    ConsumerBuilder builder =
        new ConsumerBuilder(connect(service), SimulatedBroker.TOPIC, "group")
            .concurrency(4)
            .deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC);
    if (has(Protection.BREAKER)) {
      builder.circuitBreaker(BREAKER, LIMIT);
    } else if (has(Protection.BREAKER_OF_NAMED_FAILURES)) {
      builder.circuitBreaker(BREAKER.on(IOException.class), LIMIT);
    }
    if (has(Protection.RATE_LIMIT)) {
      builder.rateLimit(5);
    }
    if (has(Protection.SHARED_CONCURRENCY)) {
      ConsumerInternals.of(builder).shareConcurrency(shared);
    }
    if (has(Protection.SMALL_MEMORY)) {
      builder.maxInMemory(8, 1 << 20);
    }
    switch (traffic.calls) {
      case SINGLE -> builder.start(message -> handle(service, List.of(message)));
      case ORDERED_LANES ->
          builder.orderPerLane().start(message -> handle(service, List.of(message)));
      case BATCHES -> builder.startBatches(10, messages -> handle(service, messages));
      case BATCHES_ACROSS_KEYS ->
          builder.startBatchesAcrossKeys(10, messages -> handle(service, messages));
    }
  }

  private void handle(SimulatedMachine service, List<Received> messages) throws IOException {
    if (++running > 1 && has(Protection.SHARED_CONCURRENCY)) {
      ledger.recordViolation("two calls share one permit");
    }
    service.sleepInVirtualTime(time.randomDurationUpTo(10));
    running--;
    boolean bad = messages.stream().anyMatch(message -> traffic.bad.contains(number(message)));
    if (bad && traffic.trouble == Trouble.BUG) {
      throw new NullPointerException("on purpose");
    }
    if (bad || time.nowNanos() < outageEnds) {
      throw new IOException("on purpose");
    }
    for (Received message : messages) {
      Integer last = lastOfKey.put(message.key().orElseThrow(), number(message));
      if (last != null && last >= number(message)) {
        ledger.recordViolation(number(message) + " takes effect after " + last);
      }
      ledger.recordEffect(message.id(), service.name);
      lastEffect = time.nowNanos();
      unfinished.remove(number(message));
    }
  }

  private static int number(Received message) {
    return Integer.parseInt(message.id());
  }

  private void deadLettered(int number) {
    unfinished.remove(number);
    if (!traffic.bad.contains(number)) {
      goodButDead.add(number);
    }
  }
}
