// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.SendLedger;
import io.bowline.testkit.engine.broker.Environment;
import io.bowline.testkit.engine.broker.Environment.Place;
import io.bowline.testkit.engine.broker.Member;
import io.bowline.testkit.engine.scenario.SendScenario.Keys;
import io.bowline.testkit.engine.scenario.ServiceSettings.Pace;
import io.bowline.transport.Connected;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * The work of one group under a steady load: services in separate processes that start and end, and
 * the journal of their effects. {@link #finish} compares confirmed messages with effects. Used by
 * one thread.
 */
public final class ReceiveScenario {
  /**
   * The approximate number of messages of a topic a second. One service can process more, and two
   * much more.
   */
  private static final int PER_SECOND = 200;

  /** The most unprocessed messages, so that a slow machine is not overloaded. */
  private static final int AHEAD = 1_000;

  private static final int KEYS = 200;

  /** The confirm timeout of a send. */
  private static final Duration CONFIRM = Duration.ofSeconds(5);

  private static final Pace PACE = new Pace(2, Duration.ofMillis(4), 50, 50);

  private final Environment env;
  private final BrokerFixture fixture;
  private final String address;
  private final List<Place> places = new ArrayList<>();
  private final List<SendScenario> sending = new ArrayList<>();
  private final Effects effects;
  private final EffectJournal journal;
  private final Map<String, ChildService> services = new LinkedHashMap<>();
  private final Transport producing;
  private final TransportConfig config;
  private int gaps;
  private int started;
  private int disturbances;

  /** Creates this many topics with this many lanes; the seed selects keys. */
  public record Topics(int count, int lanes, long seed) {}

  /** Starts the load, without services yet. They connect to this address. */
  public ReceiveScenario(Environment env, BrokerFixture fixture, String address, Topics topics) {
    this.env = env;
    this.fixture = fixture;
    this.address = address;
    this.config = fixture.config().confirmTimeout(CONFIRM);
    this.producing = env.connect(config);
    Map<String, SendLedger> ledgers = new LinkedHashMap<>();
    for (int i = 0; i < topics.count; i++) {
      Place place = place(topics.lanes);
      SendScenario scenario = new SendScenario(env, place, producer(i), keys(topics));
      places.add(place);
      sending.add(scenario);
      ledgers.put(place.topic(), scenario.ledger());
    }
    this.effects = new Effects(ledgers);
    this.journal = new EffectJournal(effects);
    env.atEnd(this::end);
    for (SendScenario scenario : sending) {
      scenario.allow(AHEAD);
      scenario.begin(Integer.MAX_VALUE, PER_SECOND);
    }
  }

  /** Creates a topic; one group reads all topics of a service. */
  private Place place(int lanes) {
    if (places.isEmpty()) {
      return env.place(lanes);
    }
    Place next = new Place(Environment.name(), List.of(places.get(0).group()));
    producing.admin().ensure(new TopicSpec(next.topic(), lanes, next.groups()));
    producing.lanes(next.topic()); // as a producer asks before its first send
    return next;
  }

  private static Keys keys(Topics topics) {
    return new Keys(KEYS, topics.seed, Order.STRICT);
  }

  private ReliableProducer producer(int number) {
    return new ProducerBuilder(
            new Connected(producing, config, opened -> {}), "receive-faults-" + number)
        .deadline(env.patience().multipliedBy(2))
        .maxBlock(env.patience())
        .watermarks(Duration.ofMillis(500))
        .open();
  }

  private void end() {
    sending.forEach(SendScenario::stop);
    services.values().forEach(service -> service.jvm().kill());
    journal.close();
  }

  /** Makes the services that start from now on keep their progress in a gap store. */
  public void keepGaps() {
    SharedGapStore store = new SharedGapStore();
    gaps = store.port();
    env.atEnd(store::close);
  }

  Effects effects() {
    return effects;
  }

  /** The running services, the oldest first. */
  public List<ChildService> services() {
    return List.copyOf(services.values());
  }

  /** Starts another service, and returns when it is a member. */
  public ChildService start() {
    started++;
    disturbances++;
    ChildService service =
        ChildService.start(
            new ServiceSettings(
                address, fixture.config(), "m" + started, journal.path(), places, PACE, gaps));
    services.put(service.name(), service);
    return service;
  }

  public void kill(ChildService service) {
    disturbances++;
    services.remove(service.name());
    service.jvm().kill();
  }

  /**
   * Pauses a service while it handles messages, after this many more effects; returns the ids of
   * those messages.
   */
  public Set<String> freezeInMidWork(ChildService service, int more) {
    disturbances++;
    while (true) {
      awaitInMidWork(service, more);
      service.jvm().pause();
      read();
      Set<String> held = effects.inHand(service.name());
      if (!held.isEmpty()) {
        return held;
      }
      service.jvm().resume();
    }
  }

  /** Closes a service in order. */
  public void leave(ChildService service) {
    disturbances++;
    services.remove(service.name());
    service.jvm().leave(env.patience());
  }

  /** Records another event after which messages may be redelivered. */
  public void disturbed() {
    disturbances++;
  }

  /** Reads new effects and lets the load continue accordingly; returns whether there were any. */
  private boolean read() {
    boolean any = journal.read();
    int allowed = effects.done() / sending.size() + AHEAD;
    sending.forEach(scenario -> scenario.allow(allowed));
    return any;
  }

  /** Waits until the condition is true, and reads effects meanwhile. */
  void await(String what, BooleanSupplier holds) {
    env.await(
        what,
        () -> {
          read();
          return holds.getAsBoolean();
        },
        this::toString);
  }

  /** Waits until a service has this many more effects and is handling messages. */
  public void awaitInMidWork(ChildService service, int more) {
    int before = effects.done(service.name());
    await(
        service.name() + " to be in mid-work",
        () ->
            effects.done(service.name()) >= before + more
                && !effects.inHand(service.name()).isEmpty());
  }

  /** Waits until a service has this many more effects. */
  public void awaitDone(ChildService service, int more) {
    int before = effects.done(service.name());
    await(
        more + " more effects of " + service.name(),
        () -> effects.done(service.name()) >= before + more);
  }

  /** Waits until this service has begun all of these messages too. */
  public void awaitBegun(ChildService service, Set<String> ids) {
    await(
        service.name() + " to begin " + ids, () -> effects.begun(service.name()).containsAll(ids));
  }

  /** Waits until all members together have this many more effects. */
  public void awaitDone(int more) {
    int before = effects.done();
    await(more + " more effects", () -> effects.done() >= before + more);
  }

  /**
   * Ends the load, waits until all confirmed messages are processed, closes every service in order,
   * and checks that nothing is left for the group and that there are no contradictions.
   */
  public void finish() {
    sending.forEach(SendScenario::stop);
    Duration longest = env.patience().multipliedBy(3);
    sending.forEach(scenario -> scenario.awaitEnded(longest));
    awaitAllDone();
    services().forEach(this::leave);
    read();
    sending.forEach(scenario -> scenario.closeAndCheck(() -> {}, env.patience()));
    assertEquals(List.of(), effects.findings(), this::toString);
    places.forEach(this::assertNothingIsLeft);
    System.out.printf("[bowline] %s%n", this);
  }

  /** Waits until all confirmed messages are processed, for as long as there are new effects. */
  private void awaitAllDone() {
    while (!allDone()) {
      int before = effects.done();
      boolean continues =
          env.holdsWithin(env.patience(), () -> (read() && effects.done() > before) || allDone());
      assertTrue(
          continues, () -> "nothing more was done, but missing is " + missing() + "; " + this);
    }
  }

  private boolean allDone() {
    return sending.stream().allMatch(scenario -> scenario.ledger().missing().isEmpty());
  }

  private Set<String> missing() {
    Set<String> missing = new TreeSet<>();
    sending.forEach(scenario -> missing.addAll(scenario.ledger().missing()));
    return missing;
  }

  /** Checks that a new member only receives new messages. */
  private void assertNothingIsLeft(Place place) {
    Set<String> last = new TreeSet<>();
    for (int lane = 0; lane < producing.lanes(place.topic()); lane++) {
      last.add(env.sendUntilConfirmed(producing, place, lane, "the last of lane " + lane));
    }
    Member next = env.worker(place);
    env.awaitTexts(next, last.toArray(String[]::new));
    Set<String> left = new TreeSet<>(next.texts());
    left.removeAll(last);
    left.remove(""); // the watermarks of the producers that were closed
    assertEquals(Set.of(), left, () -> "was done, and came again to the next member; " + this);
    next.close();
  }

  /** The number of repeated effects. */
  int repetitions() {
    return sending.stream().mapToInt(scenario -> scenario.ledger().duplicates()).sum();
  }

  /**
   * Limits the repetitions: each time a member joins or leaves, a lane may restart at most its span
   * plus the messages in memory earlier.
   */
  public void assertRepetitionsBounded(int lanes) {
    int most = disturbances * lanes * (PACE.maxSpan() + PACE.maxInMemory());
    assertTrue(repetitions() <= most, () -> "more repetitions than " + most + ": " + this);
  }

  /** The counts of messages, disturbances and repetitions, for the test's output. */
  @Override
  public String toString() {
    int confirmed =
        sending.stream().mapToInt(scenario -> scenario.ledger().count(Outcome.CONFIRMED)).sum();
    return "%d confirmed, %d times a member came or went or something broke, %d repetitions, %s"
        .formatted(confirmed, disturbances, repetitions(), effects);
  }
}
