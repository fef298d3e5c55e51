// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.Audited;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.BowlineProperties.Topic;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicTask;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the topics of a service: those of {@code bowline.topics}, and then, as {@code
 * bowline.create-topics} allows, what its listeners and events still lack. Thread-safe.
 */
public final class ServiceTopicCreator {
  private static final Logger log = LoggerFactory.getLogger(ServiceTopicCreator.class);

  private final BowlineProperties settings;
  private final TopicProperties properties;
  private final ServiceTopicAuditor auditor;
  private final SpringAmqpDeclarer springAmqp;
  private final boolean brokerIsInMemory;
  private final boolean usesExistingRabbitQueues;
  private final Set<String> listenerTopics = ConcurrentHashMap.newKeySet();
  private final Set<String> deadLetterTopics = ConcurrentHashMap.newKeySet();
  private final Set<TopicRequirement> topicsNeededByCode = new CopyOnWriteArraySet<>();
  private final Set<TopicRequirement> createdTopicUses = ConcurrentHashMap.newKeySet();

  /** A lock for each broker, so that one that is away does not delay another. */
  private final Map<String, Object> locksByBroker = new ConcurrentHashMap<>();

  public ServiceTopicCreator(
      BowlineProperties settings,
      TopicProperties properties,
      SpringAmqpDeclarer springAmqp,
      boolean brokerIsInMemory,
      boolean usesExistingRabbitQueues) {
    this.settings = settings;
    this.properties = properties;
    this.auditor =
        new ServiceTopicAuditor(Objects.requireNonNullElse(settings.audit(), AuditMode.OFF));
    this.springAmqp = springAmqp;
    this.brokerIsInMemory = brokerIsInMemory;
    this.usesExistingRabbitQueues = usesExistingRabbitQueues;
    settings
        .topics()
        .forEach(
            topic -> Optional.ofNullable(topic.deadLetters()).ifPresent(deadLetterTopics::add));
  }

  public ServiceTopicAuditor auditor() {
    return auditor;
  }

  boolean hasConfiguredTopics() {
    return !settings.topics().isEmpty();
  }

  boolean isListenerTopic(String topic) {
    return listenerTopics.contains(topic);
  }

  public boolean isBrokerInMemory() {
    return brokerIsInMemory;
  }

  /** Whether the address or the properties give groups existing queues of RabbitMQ. */
  public boolean usesExistingRabbitQueues() {
    return usesExistingRabbitQueues;
  }

  boolean createsTopicsOnAnyBroker() {
    return properties.createTopics() == TopicProperties.CreateTopics.ALWAYS;
  }

  private boolean createsTopicsNamedInCode() {
    return createsTopicsOnAnyBroker()
        || (brokerIsInMemory && properties.createTopics() == TopicProperties.CreateTopics.EMBEDDED);
  }

  private Stream<Topic> configuredEntriesOf(String topic) {
    return settings.topics().stream().filter(one -> topic.equals(one.name()));
  }

  boolean isGroupConfigured(String topic, String group) {
    return configuredEntriesOf(topic).anyMatch(one -> one.groups().contains(group));
  }

  public Optional<String> configuredDeadLetterTopic(String topic) {
    return configuredEntriesOf(topic).findFirst().map(Topic::deadLetters);
  }

  public boolean isDeadLetterTopic(String topic) {
    return deadLetterTopics.contains(topic);
  }

  /**
   * Records the topics and the dead-letter topic of a listener, whether or not the service creates
   * them.
   */
  public void recordListenerTopics(List<String> topics, Optional<String> deadLetterTopic) {
    listenerTopics.addAll(topics);
    deadLetterTopic.ifPresent(deadLetterTopics::add);
  }

  /**
   * Registers a topic that a listener or an event needs; returns false if that use is known
   * already, or the service does not create such topics.
   */
  public boolean registerForCreation(TopicRequirement use) {
    return createsTopicsNamedInCode() && topicsNeededByCode.add(use);
  }

  /** Adds the topic of an event, as {@link #registerForCreation}. */
  boolean addEventTopic(String topic) {
    return configuredEntriesOf(topic).findAny().isEmpty()
        && usesOf(topic).findAny().isEmpty()
        && registerForCreation(TopicRequirement.ofEvent(topic));
  }

  void removeEventTopic(String topic) {
    topicsNeededByCode.remove(TopicRequirement.ofEvent(topic));
  }

  /**
   * Adds the topics of the declared events, after those of the listeners. One that a listener reads
   * is left to it, since it may be on another broker.
   *
   * @throws IllegalArgumentException if dead letters have a retention, and no listener names their
   *     topic
   */
  public void addEventTopicsAndValidate(Set<String> eventTopics) {
    eventTopics.stream().filter(topic -> !isListenerTopic(topic)).forEach(this::addEventTopic);
    for (TopicProperties.Storage topic : properties.topics()) {
      if (createsTopicsNamedInCode()
          && topic.deadLetterRetention() != null
          && configuredDeadLetterTopic(topic.name()).isEmpty()
          && usesOf(topic.name()).allMatch(use -> use.spec().deadLetters().isEmpty())) {
        throw new IllegalArgumentException(
            "Topic %s has a dead-letter-retention in bowline.topics, but no dead-letter topic: set deadLetters on its listener, or dead-letters in that entry"
                .formatted(topic.name()));
      }
    }
  }

  private Stream<TopicRequirement> usesOf(String topic) {
    return topicsNeededByCode.stream()
        .filter(use -> use.brokerBeanName().isEmpty() && use.spec().topic().equals(topic));
  }

  /** Creates and audits the topics of {@code bowline.topics}. */
  public void createAndAuditConfiguredTopics(Bowline broker) {
    List<TopicSpec> specs = settings.topics().stream().map(this::withListenerGroups).toList();
    List<Audited> uses = specs.stream().map(ServiceTopicCreator::toUse).toList();
    if (!specs.isEmpty()) {
      springAmqp.declareExchangesOf(topicsOf(specs.stream()), broker);
      BatchingAdmin.runTasksWith(
          broker.admin(), uses, specs.stream().map(this::toConfiguredTopicTask).toList());
    }
    auditor.auditConfigured(broker, uses);
  }

  private static Audited toUse(TopicSpec spec) {
    Audited use = Audited.topic(spec.topic()).groups(spec.groups().toArray(String[]::new));
    return spec.deadLetters().map(use::deadLetters).orElse(use);
  }

  private static Set<String> topicsOf(Stream<TopicSpec> specs) {
    return specs
        .flatMap(spec -> Stream.concat(Stream.of(spec.topic()), spec.deadLetters().stream()))
        .collect(Collectors.toSet());
  }

  private TopicTask toConfiguredTopicTask(TopicSpec spec) {
    return new TopicTask(
        topicsOf(Stream.of(spec)), (batch, inOrder) -> createConfiguredTopic(batch, spec, inOrder));
  }

  private void createConfiguredTopic(BrokerAdmin admin, TopicSpec configured, Executor inOrder) {
    String topic = configured.topic();
    TopicSpec spec =
        properties.acceptsAnyLaneCount(topic)
            ? configured.lanes(admin.plan(configured).lanes())
            : configured;
    boolean withDeadLetters = spec.deadLetters().isPresent() || !createsTopicsNamedInCode();
    Provisioning found =
        ensureWithExistingLanes(admin, spec, properties.storage(topic, withDeadLetters), inOrder);
    if (!found.isAsAsked()) {
      inOrder.execute(() ->
          log.warn(
              "Topic {} is not as bowline.topics says, and was not changed:\n{}", topic, found));
    }
  }

  /** Accepts the lanes of a topic that another service has created first, with a warning. */
  private static Provisioning ensureWithExistingLanes(
      BrokerAdmin admin, TopicSpec spec, TopicStorage storage, Executor inOrder) {
    try {
      return admin.ensure(spec, storage);
    } catch (TransportException failure) {
      int lanes = failure.verdict() == Verdict.REFUSED ? admin.plan(spec).lanes() : spec.lanes();
      if (lanes == spec.lanes()) {
        throw failure;
      }
      String cure =
          admin.growable().isPresent()
              ? "For more lanes, see bowline grow"
              : "Another number needs a new topic";
      inOrder.execute(() ->
          log.warn(
              "Topic {} exists with {} lanes, so this service uses those instead of {}. The"
                  + " first service that creates a topic decides its lanes. {}",
              spec.topic(),
              lanes,
              spec.lanes(),
              cure));
      return admin.ensure(spec.lanes(lanes), storage);
    }
  }

  /**
   * Adds the listeners' groups to a configured topic, so that on RabbitMQ its replica count applies
   * to their queues too.
   */
  private TopicSpec withListenerGroups(Topic topic) {
    Optional<String> dead = Optional.ofNullable(topic.deadLetters());
    Stream<String> listening =
        usesOf(topic.name())
            .filter(this::addsGroupToExistingTopic)
            .map(TopicRequirement::spec)
            .filter(spec -> dead.isEmpty() || dead.equals(spec.deadLetters()))
            .flatMap(spec -> spec.groups().stream());
    return new TopicSpec(
        topic.name(),
        topic.lanes(),
        Stream.concat(topic.groups().stream(), listening).distinct().toList(),
        dead);
  }

  private boolean addsGroupToExistingTopic(TopicRequirement use) {
    return createsTopicsOnAnyBroker() && !use.mayChooseStartPosition();
  }

  /** The bean names of the brokers on which topics or groups may still have to be created. */
  List<String> brokersWithUncreatedTopics() {
    return uncreatedTopicUses().map(TopicRequirement::brokerBeanName).distinct().toList();
  }

  /**
   * The topics that listeners and events need and that were not created yet. Dead-letter topics
   * come last, since they get their settings from the topic that feeds them.
   */
  private Stream<TopicRequirement> uncreatedTopicUses() {
    return topicsNeededByCode.stream()
        .filter(use -> !createdTopicUses.contains(use))
        .sorted(Comparator.comparing(use -> isDeadLetterTopic(use.spec().topic())));
  }

  /**
   * Creates what listeners and events lack on a broker; after a failure, the next call continues.
   */
  void createPendingTopics(String brokerBeanName, Bowline broker) {
    synchronized (locksByBroker.computeIfAbsent(brokerBeanName, _ -> new Object())) {
      List<TopicRequirement> pending =
          uncreatedTopicUses().filter(one -> one.brokerBeanName().equals(brokerBeanName)).toList();
      if (pending.isEmpty()) {
        return;
      }
      springAmqp.declareExchangesOf(topicsOf(pending.stream().map(TopicRequirement::spec)), broker);
      Map<String, List<TopicRequirement>> byTopic =
          pending.stream()
              .collect(
                  Collectors.groupingBy(
                      one -> one.spec().topic(), LinkedHashMap::new, Collectors.toList()));
      BatchingAdmin.runTasksWith(
          broker.admin(),
          pending.stream().map(one -> toUse(one.spec())).toList(),
          byTopic.values().stream().map(this::toPendingTopicTask).toList());
    }
  }

  private TopicTask toPendingTopicTask(List<TopicRequirement> usesOfTopic) {
    return new TopicTask(
        topicsOf(usesOfTopic.stream().map(TopicRequirement::spec)),
        (batch, inOrder) -> {
          createTopic(batch, usesOfTopic, inOrder);
          createdTopicUses.addAll(usesOfTopic);
        });
  }

  /**
   * Creates a topic together with all its groups, so that none is late, and then its dead letters.
   */
  private void createTopic(
      BrokerAdmin admin, List<TopicRequirement> usesOfTopic, Executor inOrder) {
    TopicRequirement first = usesOfTopic.getFirst();
    String topic = first.spec().topic();
    Provisioning found = admin.plan(TopicSpec.of(topic).lanes(first.spec().lanes()));
    boolean isNew = !found.parts(State.MISSING).isEmpty();
    Map<Optional<String>, Set<String>> groupsByDeadLetters = new LinkedHashMap<>();
    for (TopicRequirement use : usesOfTopic) {
      for (Optional<String> dead : List.of(Optional.<String>empty(), use.spec().deadLetters())) {
        groupsByDeadLetters
            .computeIfAbsent(dead, _ -> new TreeSet<>())
            .addAll(isNew || addsGroupToExistingTopic(use) ? use.spec().groups() : List.of());
      }
    }
    groupsByDeadLetters.forEach((dead, groups) ->
        createMissing(
            admin,
            new TopicSpec(topic, found.lanes(), List.copyOf(groups), dead),
            first.brokerBeanName().isEmpty()
                ? properties.storage(topic, dead.isPresent())
                : TopicStorage.defaults(),
            inOrder));
  }

  private static void createMissing(
      BrokerAdmin admin, TopicSpec spec, TopicStorage storage, Executor inOrder) {
    // Unlike a plan, ensure waits until every lane of an existing topic is online.
    if (!admin.plan(spec).parts(State.MISSING).isEmpty()) {
      Provisioning result = ensureWithExistingLanes(admin, spec, storage, inOrder);
      inOrder.execute(() -> logCreation(spec, result));
    }
  }

  private static void logCreation(TopicSpec spec, Provisioning result) {
    log.info(
        "Topic {} is set up for the groups {} (bowline.create-topics)",
        spec.deadLetters().orElse(spec.topic()),
        spec.groups());
    if (!result.isAsAsked()) {
      log.warn(
          "Topic {} is not as Bowline would create it, and was not changed:\n{}",
          spec.topic(),
          result);
    }
  }
}
