// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.bowline.consumer.Health;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.gap.Gap;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.report.GapReport;
import io.bowline.report.InMemorySentLog;
import io.bowline.report.SentLog;
import io.bowline.retry.Retry;
import io.bowline.testkit.simulation.Partner.Job;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TopicGrowthMarkerWriter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A group with random {@link Feature}s goes through episodes in random order. Each episode has one
 * kind of trouble, so that it can check progress, the load on the partner and the truth of reports,
 * beside loss, order and duplicates.
 */
final class CombinationScenario {
  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://simulation"));

  /** The longest that a healthy message may take while other keys fail. */
  private static final Duration PROMPTLY = ofSeconds(3);

  /** How many messages the broker loses in the last episode. */
  private static final int LOST = 4;

  final VirtualTimeScheduler time;
  final Set<Feature> features;
  final SimulationLedger ledger;
  final SimulatedBroker broker;
  final Partner partner;
  private final long seed;
  private final List<SimulatedMachine> machines = new ArrayList<>();
  private final SentLog sentLog = new InMemorySentLog();
  private final SimulatedFaultRates network;
  private final CombinationGroup group;
  private final SimulatedMachine shop;
  private final ReliableProducer producer;

  CombinationScenario(long seed) {
    this.seed = seed;
    // The first numbers of neighbouring seeds are similar.
    time = new VirtualTimeScheduler(seed * 0x9E3779B97F4A7C15L);
    features = Feature.draw(time.random());
    ledger = new SimulationLedger(time);
    partner = new Partner(time, ledger);
    network = new SimulatedFaultRates(time);
    network.endFaults();
    broker = new SimulatedBroker(time, machine("broker"), ledger, BrokerFlaw.NONE);
    broker.createTopic(SimulatedBroker.TOPIC, 2);
    broker.createTopic(SimulatedBroker.DEAD_LETTER_TOPIC, 1);
    broker.createTopic(CombinationGroup.PARKING, 1);
    if (has(Feature.GROWTH)) {
      broker.advanceGrowth(new Growth(2, 2, Growth.State.DONE));
    }
    partner.skipsDuplicates = has(Feature.INBOX) || has(Feature.VERSION_GUARD);
    shop = machine("shop");
    producer =
        new ProducerBuilder(connected(client(shop), shop), "shop")
            .sentLog(sentLog, ofSeconds(10))
            .open();
    group = new CombinationGroup(this);
  }

  boolean has(Feature feature) {
    return features.contains(feature);
  }

  SimulatedMachine machine(String name) {
    SimulatedMachine machine =
        new SimulatedMachine(
            name, time, failure -> ledger.recordViolation(name + ": a thread ended by " + failure));
    machines.add(machine);
    return machine;
  }

  Transport client(SimulatedMachine machine) {
    return new SimulatedTransport(broker, machine, network);
  }

  Connected connected(Transport client, SimulatedMachine machine) {
    return new Connected(client, CONFIG, _ -> {}).machine(machine);
  }

  /** Runs work that may wait, and returns when it is done. */
  void runOn(SimulatedMachine machine, Runnable work) {
    AtomicBoolean done = new AtomicBoolean();
    machine.start(
        () -> {
          work.run();
          done.set(true);
        },
        machine.name);
    await(done::get, "a call on " + machine + " returns");
  }

  SimulationResult play() {
    try {
      group.start();
      if (has(Feature.TWO_MEMBERS)) {
        group.start();
      }
      pass(ofSeconds(2));
      ordinaryTraffic();
      List<Runnable> episodes =
          new ArrayList<>(
              List.of(
                  this::pauses,
                  this::hangingCalls,
                  this::failingKeys,
                  this::outage,
                  this::badMessage,
                  this::onlySkippedMessagesPass,
                  this::messageOutOfTurn));
      if (has(Feature.GROWTH)) {
        episodes.add(this::growth);
      }
      Collections.shuffle(episodes, time.random());
      for (Runnable episode : episodes) {
        episode.run();
        drain();
        ordinaryTraffic();
      }
      checkMetrics();
      changeOfMembers();
      boolean database =
          partner.skipsDuplicates || has(Feature.GAP_STORE) || has(Feature.RETRY_STORE);
      if (database && has(Feature.TWO_MEMBERS)) {
        lostDatabase();
      }
      if (has(Feature.GAP_STORE)) {
        loss();
      }
      runOn(shop, producer::close);
      group.members.forEach(member -> runOn(member.machine, member.consumer()::close));
      checkDeadLettersAndReport();
      return ledger.toResult(seed);
    } finally {
      machines.forEach(time::crash); // leaves no thread behind
    }
  }

  private void ordinaryTraffic() {
    sendBurst(8, 8);
    drain();
    check(
        time.runUntil(
            () -> group.consumers().stream().allMatch(CombinationScenario::isUp), ofMinutes(1)),
        "health stays " + group.consumers().stream().map(ReliableConsumer::health).toList());
  }

  private static boolean isUp(ReliableConsumer consumer) {
    return consumer.health().status() == Health.Status.UP;
  }

  private void pauses() {
    ledger.recordScenarioStart("pauses");
    partner.hangsUntil = time.nowNanos() + ofMillis(600).toNanos();
    sendBurst(40, 30);
    pass(ofMillis(500));
    for (int i = 0; i < 3; i++) {
      group.consumers().forEach(ReliableConsumer::pause);
      pass(ofMillis(400));
      check(
          group.consumers().stream().noneMatch(CombinationScenario::isUp), "health hides a pause");
      group.consumers().forEach(ReliableConsumer::resume);
      pass(time.randomDurationUpTo(10));
    }
  }

  /** Permits of the rate limit must not pile up meanwhile. */
  private void hangingCalls() {
    ledger.recordScenarioStart("hanging calls");
    sendBurst(60, 60);
    pass(ofMillis(150));
    partner.hangsUntil = time.nowNanos() + ofSeconds(2).toNanos();
  }

  /** Every fourth key fails, and during a lull in the traffic only retries run. */
  private void failingKeys() {
    ledger.recordScenarioStart("failing keys");
    boolean postpones = time.chance(0.4);
    List<Job> failing = new ArrayList<>();
    List<Job> healthy = new ArrayList<>();
    for (int i = 0; i < 48; i++) {
      Job job = partner.newJob("order" + i);
      if (i % 4 == 0) {
        job.failure = failure(postpones);
      }
      (job.failure == null ? healthy : failing).add(send(job));
      if (i == 36) {
        pass(time.randomDurationUpTo(4_000).plusSeconds(3));
      } else if (time.chance(0.3)) {
        pass(time.randomDurationUpTo(500));
      }
    }
    pass(PROMPTLY);
    check(
        has(Feature.ORDER_PER_LANE)
            || healthy.stream()
                .allMatch(job -> job.isDone() && job.doneAt - job.sentAt <= PROMPTLY.toNanos()),
        "healthy keys wait for failing ones");
    pass(ofSeconds(3));
    check(
        !group.consumers().stream().allMatch(CombinationScenario::isUp),
        "health hides failing keys");
    // Probes, and batches that wait together, have back-offs of their own.
    if (!has(Feature.CIRCUIT_BREAKER) && !(postpones && has(Feature.BATCHES_ACROSS_KEYS))) {
      failing.forEach(this::checkBackOffs);
    }
    failing.forEach(job -> job.failure = null);
  }

  private static Exception failure(boolean postpones) {
    return postpones ? new Postponed("on purpose") : new IOException("on purpose");
  }

  private void checkBackOffs(Job job) {
    Retry retry = CombinationGroup.RETRY;
    for (int i = 1; i < job.failedAlone.size(); i++) {
      long full = retry.longestWait(i + 1).minus(retry.longestWait(i)).toNanos();
      long waited = job.failedAlone.get(i) - job.failedAlone.get(i - 1);
      check(waited >= full * (1 - retry.jitter()), "the back-offs of " + job.id + " do not grow");
    }
  }

  private void outage() {
    ledger.recordScenarioStart("outages");
    boolean batches = has(Feature.BATCHES_ACROSS_KEYS);
    int messages = batches ? 200 : 20;
    partner.outage = failure(!has(Feature.CIRCUIT_BREAKER) || time.chance(0.5));
    partner.failedCalls = 0;
    partner.successfulCalls = 0;
    sendBurst(messages, batches || time.chance(0.5) ? messages : 2);
    pass(ofSeconds(8));
    check(
        !group.consumers().stream().allMatch(CombinationScenario::isUp), "health hides an outage");
    // One call for each message and back-off would be 8 times the messages.
    int most =
        has(Feature.CIRCUIT_BREAKER) ? 20 * group.members.size() : (batches ? 3 : 9) * messages;
    check(partner.failedCalls <= most, "an outage costs " + partner.failedCalls + " calls");
    partner.outage = null;
    drain();
    check(
        !batches || partner.successfulCalls <= messages / 3,
        "batches fall apart after an outage, into " + partner.successfulCalls + " calls");
  }

  private void badMessage() {
    ledger.recordScenarioStart("bad messages");
    Job bad = partner.newJob("bad");
    bad.failure =
        has(Feature.FATAL_CLASSES)
            ? new IllegalArgumentException("on purpose")
            : new Unprocessable("on purpose");
    send(bad);
    Job next = send(partner.newJob("bad"));
    sendBurst(10, 10);
    pass(PROMPTLY);
    if (!has(Feature.DEAD_LETTERS)) {
      bad.failure = null;
    } else if (has(Feature.PARK_KEY) && has(Feature.RETRY_STORE)) {
      check(group.stored.skip("bad", bad.id), "the key of a bad message is not parked");
    }
    drain();
    check(
        next.deadLettered == (has(Feature.PARK_KEY) && !has(Feature.RETRY_STORE)),
        "the message behind a bad one ends in the wrong place");
  }

  /** Every wanted message becomes a dead letter at once, while filtered ones are acknowledged. */
  private void onlySkippedMessagesPass() {
    if (!has(Feature.DEAD_LETTERS) || (has(Feature.PARK_KEY) && has(Feature.RETRY_STORE))) {
      return; // the messages would wait, as in the episode of failing keys
    }
    ledger.recordScenarioStart("runs of dead letters");
    for (int i = 0; i < 30; i++) {
      Job bad = partner.newJob("bad-" + i % 2);
      bad.failure = new Unprocessable("on purpose");
      send(bad);
      if (has(Feature.FILTER)) {
        Job other = partner.newJob("other-" + i % 3);
        other.unwanted = true;
        other.filtered = true;
        ledger.allowWithoutEffect(other.id);
        send(other);
      }
      pass(ofMillis(100));
    }
    drain();
    check(
        !group.consumers().stream().allMatch(CombinationScenario::isUp),
        "health hides that no wanted message takes effect");
  }

  /** The broker loses a run of messages of several keys, whose next messages come one by one. */
  private void loss() {
    ledger.recordScenarioStart("losses");
    List<Gap> alarms = new ArrayList<>();
    group.alarms = alarms;
    List<String> keys =
        IntStream.range(0, 100)
            .mapToObj(i -> "lossy" + i + "x")
            .filter(key -> Lanes.of(key, 4) == 0)
            .limit(LOST)
            .toList();
    keys.forEach(key -> send(partner.newJob(key)));
    drain();
    broker.losesMessages = true;
    for (String key : keys) {
      send(partner.newJob(key)).filtered = true;
    }
    await(ledger::haveAllSendsEnded, "the lost messages are confirmed");
    broker.losesMessages = false;
    for (String key : keys) {
      send(partner.newJob(key));
      pass(ofSeconds(10));
    }
    check(
        alarms.stream().map(gap -> gap.to() - gap.from() + 1).toList().equals(List.of((long) LOST)),
        "one loss raises the alarms " + alarms);
  }

  private void messageOutOfTurn() {
    if (has(Feature.BATCHES)) {
      return; // nothing passes a batch of one key
    }
    ledger.recordScenarioStart("messages out of turn");
    Job payment = partner.newJob("early");
    Job order = partner.newJob("early");
    payment.awaited = order;
    send(payment);
    sendBurst(6, 6);
    pass(time.randomDurationUpTo(2_000));
    send(order);
  }

  /** Keys move to new lanes while their older messages fail, or wait for a later one. */
  private void growth() {
    ledger.recordScenarioStart("growths");
    List<Job> failing = new ArrayList<>();
    List<Job> later = new ArrayList<>();
    for (int i = 0; failing.size() < 2; i++) {
      String key = "moving-" + i + "-key";
      if (Lanes.of(key, 4) < 2) {
        continue;
      }
      Job older = partner.newJob(key);
      Job newer = partner.newJob(key);
      if (later.size() < 2 && !has(Feature.BATCHES)) {
        older.awaited = newer;
      } else {
        older.failure = failure(true);
        failing.add(older);
      }
      send(older);
      later.add(newer);
      sendBurst(3, 3);
    }
    Growth growth = new Growth(2, 4, Growth.State.MOVING);
    Growable growable = new SimulatedLaneGrowth(broker, client(shop));
    broker.advanceGrowth(growth);
    sendBurst(10, 10);
    pass(growable.settleTime());
    later.forEach(this::send);
    sendBurst(10, 10);
    runOn(
        shop,
        () ->
            new TopicGrowthMarkerWriter(growable, shop)
                .writeFinalSealsAndFences(SimulatedBroker.TOPIC, growth, ofMinutes(1)));
    broker.advanceGrowth(new Growth(2, 4, Growth.State.DONE));
    pass(time.randomDurationUpTo(2_000));
    failing.forEach(job -> job.failure = null);
  }

  private void changeOfMembers() {
    ledger.recordScenarioStart("changes of members");
    partner.allowsDuplicates = !has(Feature.DEDUPE);
    partner.outage = time.chance(0.5) ? failure(true) : null;
    sendBurst(40, 10);
    pass(time.randomDurationUpTo(partner.outage == null ? 100 : 2_000));
    broker.dropRandomMember();
    group.start();
    pass(time.randomDurationUpTo(500));
    CombinationGroup.Member leaving = group.members.removeFirst();
    // The claims of the dedupe store expire in real time, so that they would outlast a crash.
    if (has(Feature.DEDUPE) || time.chance(0.5)) {
      runOn(leaving.machine, leaving.consumer()::close);
    } else {
      time.crash(leaving.machine);
      broker.dropMembersOf(leaving.machine);
    }
    partner.outage = null;
    drain();
  }

  /** A new member is cut off before it has claimed its lanes, and then all members are. */
  private void lostDatabase() {
    ledger.recordScenarioStart("lost databases");
    CombinationGroup.Member leaving = group.members.remove(0);
    runOn(leaving.machine, leaving.consumer()::close);
    group.start();
    CombinationGroup.Member newest = group.members.get(1);
    pass(ofSeconds(time.chance(0.5) ? 3 : 0));
    newest.cutOff = true;
    sendBurst(12, 12);
    check(
        time.runUntil(() -> partner.count(job -> !job.isDone()) == 0, ofSeconds(45)),
        "a member without its database keeps its lanes");
    newest.cutOff = false;
    ordinaryTraffic();
    pass(ofSeconds(3));
    check(newest.joins <= 2, "a member without its database joins again and again");
    ordinaryTraffic();

    group.members.forEach(member -> {
      member.cutOff = true;
      member.joins = 0;
    });
    sendBurst(12, 12);
    pass(ofSeconds(45));
    for (CombinationGroup.Member member : group.members) {
      check(member.joins == 0, "a member joins during an outage of the database");
      check(
          member.consumer().health().status() != Health.Status.STUCK,
          "an outage of the database asks for a restart");
      member.cutOff = false;
    }
    ordinaryTraffic();
  }

  private void checkMetrics() {
    if (has(Feature.METRICS)) {
      checkCounter("acknowledged", job -> job.effects > 0 || (job.unwanted && !job.shed));
      checkCounter("deadlettered", job -> job.deadLettered);
      checkCounter("filtered", job -> job.filtered && !job.unwanted);
      checkCounter("shed", job -> job.shed);
    }
  }

  private void checkCounter(String name, Predicate<Job> counted) {
    long shown = (long) group.meters.get("bowline.consumer." + name).counter().count();
    check(shown == partner.count(counted), "the counter of " + name + " messages is wrong");
  }

  private void checkDeadLettersAndReport() {
    check(
        partner.count(job -> job.deadLettered && !String.valueOf(job.key).startsWith("bad")) == 0,
        "a healthy message is dead-lettered");
    if (!has(Feature.GAP_STORE)) {
      return;
    }
    GapReport.Scope scope =
        new GapReport.Scope(
            SimulatedBroker.TOPIC,
            CombinationGroup.NAME,
            Instant.EPOCH,
            shop.newClock().instant().plusSeconds(60));
    var counts =
        GapReport.make(scope, sentLog, group.gaps).sources().stream()
            .filter(one -> one.source().equals("shop"))
            .findAny()
            .orElseThrow()
            .counts();
    // A message that was delivered twice may have ended in two ways.
    long least =
        partner.count(job -> (job.deadLettered || job.shed) && !job.stored && job.effects == 0);
    long most = partner.count(job -> job.deadLettered || job.shed);
    check(
        counts.deadLettered() >= least
            && counts.deadLettered() <= most
            && counts.missing() == LOST
            && counts.completed() + counts.deadLettered() + LOST == partner.count(_ -> true),
        "the gap report says " + counts + " with " + most + " copies");
  }

  /** Some messages have no key, and some an unwanted tag. */
  private void sendBurst(int messages, int keys) {
    List<Job> jobs = new ArrayList<>();
    for (int i = 0; i < messages; i++) {
      Job job = partner.newJob(i % 10 == 9 ? null : "k" + i % keys);
      job.unwanted = has(Feature.FILTER) && i % 10 == 3;
      if (job.unwanted || (has(Feature.TAGS) && i % 10 == 8)) {
        job.filtered = true;
        ledger.allowWithoutEffect(job.id);
      }
      jobs.add(job);
    }
    runOn(shop, () -> jobs.forEach(this::produce));
  }

  private Job send(Job job) {
    runOn(shop, () -> produce(job));
    return job;
  }

  private void produce(Job job) {
    Message message =
        Message.to(SimulatedBroker.TOPIC)
            .id(job.id)
            .tag(job.unwanted ? "unwanted" : job.filtered ? "other" : "wanted")
            .text("work");
    var _ =
        producer
            .send(job.key == null ? message : message.key(job.key))
            .whenComplete(
                (_, failure) -> ledger.recordOutcome(job.id, SimulatedProducer.toOutcome(failure)));
  }

  private void drain() {
    await(
        () ->
            broker.unacceptedCount() == 0
                && group.stored.summary().messages() == 0
                && ledger.haveAllSendsEnded(),
        "the broker and the retry store are empty");
    check(partner.count(job -> !job.isDone()) == 0, "messages are lost");
    pass(ofSeconds(3));
    for (ReliableConsumer consumer : group.consumers()) {
      check(
          !consumer.health().reason().contains("postponing"),
          "health reports finished messages as postponed");
    }
  }

  private void pass(Duration span) {
    time.runUntil(() -> false, span);
  }

  private void await(BooleanSupplier condition, String what) {
    check(time.runUntil(condition, ofMinutes(1)), "not within a minute: " + what);
  }

  private void check(boolean holds, String otherwise) {
    if (!holds) {
      ledger.recordViolation(otherwise);
    }
  }
}
