// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.engine.SendLedger;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment.TopicAndGroups;
import io.bowline.testkit.engine.broker.RecordingGroupMember;
import io.bowline.testkit.engine.scenario.SendScenario.KeySettings;
import io.bowline.testkit.engine.scenario.ServiceProcessSettings.ConsumerTuning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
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
 * the journal of their effects. {@link #finishAndVerify} compares confirmed messages with effects.
 * Used by one thread.
 */
public final class ConsumerFaultScenario {
  /**
   * About how many messages are sent to each topic per second. A single service can process more
   * than that.
   */
  private static final int MESSAGES_PER_SECOND = 200;

  /** The most unprocessed messages, so that a slow machine is not overloaded. */
  private static final int MAX_UNPROCESSED = 1_000;

  private static final int KEYS = 200;

  /** The confirm timeout of a send. */
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(5);

  private static final ConsumerTuning CONSUMER_SETTINGS =
      new ConsumerTuning(2, Duration.ofMillis(4), 50, 50);

  private final BrokerTestEnvironment env;
  private final BrokerFixture fixture;
  private final String brokerAddress;
  private final List<TopicAndGroups> consumedTopics = new ArrayList<>();
  private final List<SendScenario> sendScenarios = new ArrayList<>();
  private final HandlerEffectTracker effectTracker;
  private final EffectJournalReader journal;
  private final Map<String, ServiceProcessHandle> runningServicesByName = new LinkedHashMap<>();
  private final Transport producerTransport;
  private final TransportConfig config;
  private int gapStorePort;
  private int startedServiceCount;
  private int faultAndRebalanceCount;

  /**
   * The number of topics in a scenario, the lanes of each, and the seed that selects message keys.
   */
  public record TopicSettings(int count, int lanes, long seed) {}

  /**
   * Starts sending messages, with no consuming service yet. Services that start later connect to
   * the given broker address.
   */
  public ConsumerFaultScenario(
      BrokerTestEnvironment env,
      BrokerFixture fixture,
      String brokerAddress,
      TopicSettings topics) {
    this.env = env;
    this.fixture = fixture;
    this.brokerAddress = brokerAddress;
    this.config = fixture.config().confirmTimeout(CONFIRM_TIMEOUT);
    this.producerTransport = env.connect(config);
    Map<String, SendLedger> ledgers = new LinkedHashMap<>();
    for (int i = 0; i < topics.count; i++) {
      TopicAndGroups place = createTopic(topics.lanes);
      SendScenario scenario = new SendScenario(env, place, openProducer(i), keySettings(topics));
      consumedTopics.add(place);
      sendScenarios.add(scenario);
      ledgers.put(place.topic(), scenario.ledger());
    }
    this.effectTracker = new HandlerEffectTracker(ledgers);
    this.journal = new EffectJournalReader(effectTracker);
    env.addCleanup(this::stopLoadAndServices);
    for (SendScenario scenario : sendScenarios) {
      scenario.allowSendsUpTo(MAX_UNPROCESSED);
      scenario.startSending(Integer.MAX_VALUE, MESSAGES_PER_SECOND);
    }
  }

  /** Creates a topic; one group reads all topics of a service. */
  private TopicAndGroups createTopic(int lanes) {
    if (consumedTopics.isEmpty()) {
      return env.createTopic(lanes);
    }
    TopicAndGroups next =
        new TopicAndGroups(
            BrokerTestEnvironment.uniqueTopicName(), List.of(consumedTopics.getFirst().group()));
    producerTransport.admin().ensure(new TopicSpec(next.topic(), lanes, next.groups()));
    // A producer also looks up the lanes before its first send.
    producerTransport.lanes(next.topic());
    return next;
  }

  private static KeySettings keySettings(TopicSettings topics) {
    return new KeySettings(KEYS, topics.seed, Order.STRICT);
  }

  private ReliableProducer openProducer(int topicIndex) {
    return new ProducerBuilder(
            new Connected(producerTransport, config, _ -> {}), "receive-faults-" + topicIndex)
        .deadline(env.awaitTimeout().multipliedBy(2))
        .maxBlock(env.awaitTimeout())
        .watermarks(Duration.ofMillis(500))
        .open();
  }

  private void stopLoadAndServices() {
    sendScenarios.forEach(SendScenario::stopSending);
    runningServicesByName.values().forEach(service -> service.jvm().kill());
    journal.close();
  }

  /** Makes the services that start from now on keep their progress in a gap store. */
  public void useGapStore() {
    GapStoreServer store = new GapStoreServer();
    gapStorePort = store.port();
    env.addCleanup(store::close);
  }

  HandlerEffectTracker effectTracker() {
    return effectTracker;
  }

  /** The running services, the oldest first. */
  public List<ServiceProcessHandle> services() {
    return List.copyOf(runningServicesByName.values());
  }

  /** Starts another service, and returns when it is a member. */
  public ServiceProcessHandle startService() {
    startedServiceCount++;
    faultAndRebalanceCount++;
    ServiceProcessHandle service =
        ServiceProcessHandle.start(
            new ServiceProcessSettings(
                brokerAddress,
                fixture.config(),
                "m" + startedServiceCount,
                journal.path(),
                consumedTopics,
                CONSUMER_SETTINGS,
                gapStorePort));
    runningServicesByName.put(service.name(), service);
    return service;
  }

  public void kill(ServiceProcessHandle service) {
    faultAndRebalanceCount++;
    runningServicesByName.remove(service.name());
    service.jvm().kill();
  }

  /**
   * Pauses a service while it handles messages, after this many more effects; returns the ids of
   * those messages.
   */
  public Set<String> pauseWhileHandling(ServiceProcessHandle service, int effectsToAwait) {
    faultAndRebalanceCount++;
    while (true) {
      awaitBusyAfterEffects(service, effectsToAwait);
      service.jvm().pause();
      readNewEffects();
      Set<String> held = effectTracker.idsInProgress(service.name());
      if (!held.isEmpty()) {
        return held;
      }
      service.jvm().resume();
    }
  }

  /** Asks a service to shut down gracefully, and waits until it has. */
  public void stopGracefully(ServiceProcessHandle service) {
    faultAndRebalanceCount++;
    runningServicesByName.remove(service.name());
    service.jvm().stopGracefully(env.awaitTimeout());
  }

  /** Records another event after which messages may be redelivered. */
  public void countFaultOrRebalance() {
    faultAndRebalanceCount++;
  }

  /**
   * Reads new lines from the journal of effects, and allows as many more sends as messages were
   * handled. Returns whether there were new lines.
   */
  private boolean readNewEffects() {
    boolean any = journal.readNewLines();
    int allowed = effectTracker.effectCount() / sendScenarios.size() + MAX_UNPROCESSED;
    sendScenarios.forEach(scenario -> scenario.allowSendsUpTo(allowed));
    return any;
  }

  /** Waits until the condition is true, and reads effects meanwhile. */
  void await(String description, BooleanSupplier condition) {
    env.await(
        description,
        () -> {
          readNewEffects();
          return condition.getAsBoolean();
        },
        this::toString);
  }

  /** Waits until a service has this many more effects and is handling messages. */
  public void awaitBusyAfterEffects(ServiceProcessHandle service, int effectsToAwait) {
    int before = effectTracker.effectCount(service.name());
    await(
        service.name() + " to be in mid-work",
        () ->
            effectTracker.effectCount(service.name()) >= before + effectsToAwait
                && !effectTracker.idsInProgress(service.name()).isEmpty());
  }

  /** Waits until a service has this many more effects. */
  public void awaitMoreEffects(ServiceProcessHandle service, int effectsToAwait) {
    int before = effectTracker.effectCount(service.name());
    await(
        effectsToAwait + " more effects of " + service.name(),
        () -> effectTracker.effectCount(service.name()) >= before + effectsToAwait);
  }

  /** Waits until this service has begun all of these messages too. */
  public void awaitHandlingStarted(ServiceProcessHandle service, Set<String> messageIds) {
    await(
        service.name() + " to begin " + messageIds,
        () -> effectTracker.startedIds(service.name()).containsAll(messageIds));
  }

  /** Waits until all members together have this many more effects. */
  public void awaitMoreEffects(int effectsToAwait) {
    int before = effectTracker.effectCount();
    await(
        effectsToAwait + " more effects",
        () -> effectTracker.effectCount() >= before + effectsToAwait);
  }

  /**
   * Ends the load, waits until all confirmed messages are processed, closes every service
   * gracefully, and checks that nothing is left for the group and that there are no contradictions.
   */
  public void finishAndVerify() {
    sendScenarios.forEach(SendScenario::stopSending);
    Duration longest = env.awaitTimeout().multipliedBy(3);
    sendScenarios.forEach(scenario -> scenario.awaitAllCompleted(longest));
    awaitAllConfirmedProcessed();
    services().forEach(this::stopGracefully);
    readNewEffects();
    sendScenarios.forEach(scenario -> scenario.closeAndVerifyLedger(() -> {}, env.awaitTimeout()));
    assertEquals(List.of(), effectTracker.violations(), this::toString);
    consumedTopics.forEach(this::assertNothingIsRedelivered);
    System.out.printf("[bowline] %s%n", this);
  }

  /** Waits until all confirmed messages are processed, for as long as there are new effects. */
  private void awaitAllConfirmedProcessed() {
    while (!areAllProcessed()) {
      int before = effectTracker.effectCount();
      boolean continues =
          env.becomesTrueWithin(
              env.awaitTimeout(),
              () ->
                  (readNewEffects() && effectTracker.effectCount() > before) || areAllProcessed());
      assertTrue(
          continues,
          () -> "nothing more was done, but missing is " + unprocessedIds() + "; " + this);
    }
  }

  private boolean areAllProcessed() {
    return sendScenarios.stream().allMatch(scenario -> scenario.ledger().missing().isEmpty());
  }

  private Set<String> unprocessedIds() {
    Set<String> missing = new TreeSet<>();
    sendScenarios.forEach(scenario -> missing.addAll(scenario.ledger().missing()));
    return missing;
  }

  /** Checks that a new member only receives new messages. */
  private void assertNothingIsRedelivered(TopicAndGroups place) {
    Set<String> last = new TreeSet<>();
    for (int lane = 0; lane < producerTransport.lanes(place.topic()); lane++) {
      last.add(env.sendUntilConfirmed(producerTransport, place, lane, "the last of lane " + lane));
    }
    RecordingGroupMember next = env.startAcceptingMember(place);
    env.awaitTexts(next, last.toArray(String[]::new));
    Set<String> left = new TreeSet<>(next.receivedTexts());
    left.removeAll(last);
    left.remove(""); // empty texts are the watermarks of closed producers
    assertEquals(Set.of(), left, () -> "was done, and came again to the next member; " + this);
    next.close();
  }

  /** The number of repeated effects. */
  int duplicateEffectCount() {
    return sendScenarios.stream().mapToInt(scenario -> scenario.ledger().duplicates()).sum();
  }

  /**
   * Checks that not too many messages were handled twice. For each fault and each member that
   * joined or left, each lane may repeat at most the consumer's {@code maxSpan} plus {@code
   * maxInMemory} messages.
   */
  public void assertDuplicateEffectsBounded(int laneCount) {
    int most =
        faultAndRebalanceCount
            * laneCount
            * (CONSUMER_SETTINGS.maxSpan() + CONSUMER_SETTINGS.maxInMemory());
    assertTrue(duplicateEffectCount() <= most, () -> "more repetitions than " + most + ": " + this);
  }

  /** The counts of messages, disturbances and repetitions, for the test's output. */
  @Override
  public String toString() {
    int confirmed =
        sendScenarios.stream()
            .mapToInt(scenario -> scenario.ledger().count(Outcome.CONFIRMED))
            .sum();
    return "%d confirmed, %d times a member came or went or something broke, %d repetitions, %s"
        .formatted(confirmed, faultAndRebalanceCount, duplicateEffectCount(), effectTracker);
  }
}
