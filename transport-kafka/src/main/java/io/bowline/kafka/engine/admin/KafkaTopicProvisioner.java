// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import static io.bowline.kafka.engine.audit.DeadLetterRetention.NO_LIMIT;
import static io.bowline.kafka.engine.audit.DeadLetterRetention.SIZE_SETTING;
import static io.bowline.kafka.engine.audit.DeadLetterRetention.TIME_SETTING;
import static io.bowline.kafka.engine.audit.KafkaTopicChecks.MIN_IN_SYNC_SETTING;
import static io.bowline.kafka.engine.audit.KafkaTopicChecks.UNCLEAN_ELECTION_SETTING;

import io.bowline.audit.Fact;
import io.bowline.engine.Plural;
import io.bowline.kafka.engine.audit.KafkaTopicChecks;
import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier;
import io.bowline.kafka.engine.connect.PrefetchedTopics;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics with three replicas, of which two must confirm, if there are three brokers. Groups
 * need no preparation: a new one starts with the oldest message. Thread-safe.
 */
public final class KafkaTopicProvisioner {
  private static final Logger LOG = LoggerFactory.getLogger(KafkaTopicProvisioner.class);
  private static final String MAX_MESSAGE_BYTES_SETTING = "max.message.bytes";

  private final Supplier<Admin> admin;
  private final BatchedAdminLookups lookups;
  private final Duration requestTimeout;
  private final Function<String, Fact<TopicOrBrokerConfig>> settingsLookup;

  private final PrefetchedTopics prefetched;

  /** Whether all partitions of a topic are known to have leaders that answer. */
  private final Predicate<String> hasAnsweringLeaders;

  /** Maps each dead-letter topic to the topic whose failed messages it stores. */
  private final Map<String, OriginalTopic> originalByDeadLetterTopic;

  /** The topic whose failed messages a dead-letter topic stores, with its requested retention. */
  record OriginalTopic(String name, Optional<Duration> retention) {}

  /**
   * Creates topics through this admin client.
   *
   * @param requestTimeout the longest wait for one answer
   * @param settingsLookup reads the settings of a topic
   */
  KafkaTopicProvisioner(
      Supplier<Admin> admin,
      BatchedAdminLookups lookups,
      Duration requestTimeout,
      Function<String, Fact<TopicOrBrokerConfig>> settingsLookup,
      PrefetchedTopics prefetched,
      Predicate<String> hasAnsweringLeaders) {
    this.originalByDeadLetterTopic = Map.of();
    this.admin = admin;
    this.lookups = lookups;
    this.requestTimeout = requestTimeout;
    this.settingsLookup = settingsLookup;
    this.prefetched = prefetched;
    this.hasAnsweringLeaders = hasAnsweringLeaders;
  }

  private KafkaTopicProvisioner(
      KafkaTopicProvisioner other, Map<String, OriginalTopic> originalByDeadLetterTopic) {
    this.originalByDeadLetterTopic = originalByDeadLetterTopic;
    this.admin = other.admin;
    this.lookups = other.lookups;
    this.requestTimeout = other.requestTimeout;
    this.settingsLookup = other.settingsLookup;
    this.prefetched = other.prefetched;
    this.hasAnsweringLeaders = other.hasAnsweringLeaders;
  }

  /**
   * Returns a copy of this provisioner that sizes the given topic's dead-letter topic to fit that
   * topic's largest message, and lifts its limits of retention.
   */
  KafkaTopicProvisioner withDeadLettersOf(TopicSpec spec, TopicStorage storage) {
    OriginalTopic original = new OriginalTopic(spec.topic(), storage.retention());
    Map<String, OriginalTopic> origin =
        spec.deadLetters().map(dead -> Map.of(dead, original)).orElse(Map.of());
    return new KafkaTopicProvisioner(this, origin);
  }

  /** A topic with the replicas and the settings that this cluster accepts. */
  private record TopicDefinition(
      TopicSpec spec, TopicStorage storage, int replicas, Map<String, String> settings) {

    /**
     * Defines a new topic with safe settings. {@code min.insync.replicas} is set only if there are
     * enough replicas for one broker to fail.
     */
    static TopicDefinition of(TopicSpec spec, TopicStorage storage, int replicas) {
      Map<String, String> settings = new TreeMap<>(Map.of(UNCLEAN_ELECTION_SETTING, "false"));
      if (replicas >= KafkaTopicChecks.RECOMMENDED_REPLICAS) {
        settings.put(MIN_IN_SYNC_SETTING, Integer.toString(minInSyncReplicas(replicas)));
      }
      return new TopicDefinition(spec, storage, replicas, settings);
    }

    static int minInSyncReplicas(int replicas) {
      return replicas < KafkaTopicChecks.RECOMMENDED_REPLICAS ? 1 : replicas / 2 + 1;
    }

    /**
     * Lists the variants of this topic to try in order, each with fewer settings, since some
     * clusters let clients set only a few.
     */
    List<TopicDefinition> withFallbacks() {
      List<TopicDefinition> choices = new ArrayList<>(List.of(this));
      if (settings.size() > 1) {
        settings.forEach((name, value) ->
            choices.add(new TopicDefinition(spec, storage, replicas, Map.of(name, value))));
      }
      choices.add(new TopicDefinition(spec, storage, replicas, Map.of()));
      return choices;
    }

    TopicDefinition withSetting(String name, long value) {
      Map<String, String> more = new TreeMap<>(settings);
      more.put(name, Long.toString(value));
      return new TopicDefinition(spec, storage, replicas, more);
    }

    boolean hasAllSettingsOf(TopicDefinition wanted) {
      return settings.entrySet().containsAll(wanted.settings.entrySet());
    }

    NewTopic toNewTopic() {
      Map<String, String> all = new TreeMap<>(settings);
      storage.retention().ifPresent(time -> all.put(TIME_SETTING, "" + time.toMillis()));
      return new NewTopic(spec.topic(), spec.lanes(), (short) replicas).configs(all);
    }

    @Override
    public String toString() {
      return "%d lanes, %d replicas, %s".formatted(spec.lanes(), replicas, settings);
    }
  }

  /** Creates the topic, and waits until each partition has a leader that answers. */
  Provisioning provide(TopicSpec spec, TopicStorage storage, Mode mode) {
    boolean needsLeaders = mode == Mode.MAKE && !hasAnsweringLeaders.test(spec.topic());
    long end = System.nanoTime() + requestTimeout.toNanos();
    Optional<TopicDescription> found =
        prefetched.descriptions().valueOf(spec.topic()).or(() -> findTopic(spec.topic()));
    Optional<TopicDefinition> made =
        found.isEmpty() && mode == Mode.MAKE
            ? createWithMostReplicas(spec, storage)
            : Optional.empty();
    if (mode == Mode.MAKE) {
      found = awaitTopic(spec.topic(), found, end);
    }
    int lanes = found.map(one -> one.partitions().size()).orElse(spec.lanes());
    if (needsLeaders && lanes == spec.lanes()) {
      awaitLeaders(spec, end);
    }
    List<Part> parts = new ArrayList<>();
    if (made.isPresent() || found.isEmpty()) {
      TopicDefinition safe =
          made.orElseGet(() -> TopicDefinition.of(spec, storage, wantedReplicas(spec, storage)));
      parts.add(Part.absent(mode, "topic " + spec.topic(), safe.toString()));
      String of = " of topic " + spec.topic();
      storage
          .replicas()
          .ifPresent(count -> parts.add(Part.absent(mode, "replication factor" + of, "" + count)));
      storage
          .retention()
          .ifPresent(
              time -> parts.add(Part.absent(mode, "retention" + of, time.toMillis() + " ms")));
      if (made.isPresent()
          && !safe.hasAllSettingsOf(TopicDefinition.of(spec, storage, safe.replicas))) {
        parts.addAll(compareSettings(spec.topic(), safe.replicas));
      }
    } else {
      parts.addAll(compareTopic(spec, storage, found.get()));
    }
    return new Provisioning(spec.topic(), lanes, parts);
  }

  /**
   * Compares an existing topic with the wanted one. More replicas, and a higher number of them in
   * sync, are accepted.
   */
  private List<Part> compareTopic(TopicSpec spec, TopicStorage storage, TopicDescription found) {
    String topic = "topic " + spec.topic();
    int wanted = wantedReplicas(spec, storage);
    List<Part> parts = new ArrayList<>();
    int lanes = found.partitions().size();
    parts.add(Part.compared(topic, Plural.of(spec.lanes(), "lane"), Plural.of(lanes, "lane")));
    int replicas = KafkaTopicChecks.replicationFactorOf(found);
    parts.add(compareAtLeast("replication factor of " + topic, wanted, replicas));
    parts.addAll(compareSettings(spec.topic(), wanted));
    storage.retention().ifPresent(time -> parts.add(compareRetention(spec.topic(), time)));
    return parts;
  }

  private Part compareRetention(String topic, Duration wantedRetention) {
    String what = "retention of topic " + topic;
    String wanted = wantedRetention.toMillis() + " ms";
    return settingsLookup
        .apply(topic)
        .value()
        .flatMap(all -> all.text(TIME_SETTING))
        .map(found -> Part.compared(what, wanted, found + " ms"))
        .orElseGet(() -> unreportedSettingResult(what, wanted));
  }

  private List<Part> compareSettings(String topicName, int replicas) {
    String topic = "topic " + topicName;
    int inSync = TopicDefinition.minInSyncReplicas(replicas);
    Fact<TopicOrBrokerConfig> read = settingsLookup.apply(topicName);
    if (read.value().isEmpty()) {
      String wanted = UNCLEAN_ELECTION_SETTING + " false, " + MIN_IN_SYNC_SETTING + " " + inSync;
      return List.of(new Part("settings of " + topic, State.UNREAD, wanted, read.why()));
    }
    TopicOrBrokerConfig all = read.value().get();
    return List.of(
        all.text(UNCLEAN_ELECTION_SETTING)
            .map(on -> Part.compared(UNCLEAN_ELECTION_SETTING + " of " + topic, "false", on))
            .orElseGet(
                () -> unreportedSettingResult(UNCLEAN_ELECTION_SETTING + " of " + topic, "false")),
        all.number(MIN_IN_SYNC_SETTING)
            .map(least -> compareAtLeast(MIN_IN_SYNC_SETTING + " of " + topic, inSync, least))
            .orElseGet(
                () -> unreportedSettingResult(MIN_IN_SYNC_SETTING + " of " + topic, "" + inSync)));
  }

  private static Part unreportedSettingResult(String settingLabel, String wanted) {
    return new Part(settingLabel, State.UNREAD, wanted, "this broker does not report it");
  }

  private static Part compareAtLeast(String settingLabel, long wanted, long found) {
    return Part.compared(settingLabel, "" + wanted, "" + (found > wanted ? wanted : found));
  }

  private int wantedReplicas(TopicSpec spec, TopicStorage storage) {
    return storage.replicas().orElseGet(() -> fetchDefaultReplicaCount(spec));
  }

  private int fetchDefaultReplicaCount(TopicSpec spec) {
    Collection<Node> brokers =
        KafkaAdminCalls.await(
            prefetched.getOrAskForBrokers(admin),
            requestTimeout,
            describeOperation("Asking for the brokers", spec));
    return Math.clamp(brokers.size(), 1, KafkaTopicChecks.RECOMMENDED_REPLICAS);
  }

  private Optional<TopicDescription> findTopic(String topic) {
    try {
      return Optional.of(describeTopic(topic));
    } catch (TransportException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Describes a topic.
   *
   * @throws TransportException REFUSED if it does not exist
   */
  TopicDescription describeTopic(String topic) {
    String tried = "Looking up topic " + topic + " on Kafka";
    // The look-up is retried after a change of user, since its failure would reject a send.
    return KafkaAdminCalls.retryWhile(
        KafkaErrorClassifier::isChangeOfUser,
        requestTimeout,
        () -> KafkaAdminCalls.await(lookups.topic(topic), requestTimeout, tried));
  }

  /**
   * Creates a topic with as many replicas as the cluster allows. The cluster decides, not the
   * number of listed brokers: one that is being restarted is not listed, but takes replicas too.
   *
   * @return what was created; empty if another client created it at the same time
   */
  private Optional<TopicDefinition> createWithMostReplicas(TopicSpec spec, TopicStorage storage) {
    Optional<Integer> requested = storage.replicas();
    if (requested.isPresent()) {
      return createWithFallbacks(TopicDefinition.of(spec, storage, requested.get()));
    }
    for (int replicas = KafkaTopicChecks.RECOMMENDED_REPLICAS; ; replicas--) {
      try {
        return createWithFallbacks(TopicDefinition.of(spec, storage, replicas));
      } catch (TransportException e) {
        if (replicas == 1 || !(e.getCause() instanceof InvalidReplicationFactorException)) {
          throw e;
        }
      }
    }
  }

  private Optional<TopicDefinition> createWithFallbacks(TopicDefinition wanted) {
    String topic = wanted.spec.topic();
    String tried =
        describeOperation(
            "Creating a topic with " + Plural.of(wanted.spec.lanes(), "lane"), wanted.spec);
    Optional<TransportException> refusal = Optional.empty();
    List<TopicDefinition> choices = new ArrayList<>(wanted.withFallbacks());
    maxDeadLetterBytes(topic)
        .ifPresent(bytes -> choices.addFirst(wanted.withSetting(MAX_MESSAGE_BYTES_SETTING, bytes)));
    for (TopicDefinition each : choices) {
      try {
        TopicDefinition created = createWithLongestRetention(each, tried);
        LOG.info("Created topic {}: {}", topic, created);
        refusal.ifPresent(why ->
            LOG.warn(
                "The cluster refused other settings of topic {}: {}", topic, describeRefusal(why)));
        return Optional.of(created);
      } catch (TransportException e) {
        if (e.getCause() instanceof TopicExistsException) {
          LOG.debug("Another client created topic {} at the same time", topic);
          return Optional.empty();
        }
        if (!isRefusalOfSettings(e)) {
          throw e;
        }
        refusal = refusal.or(() -> Optional.of(e));
      }
    }
    throw refusal.orElseThrow();
  }

  private static boolean isRefusalOfSettings(TransportException failure) {
    return failure.getCause() instanceof PolicyViolationException
        || failure.getCause() instanceof InvalidConfigurationException;
  }

  /**
   * Creates a topic. One whose messages wait for a replay gets no limit but the requested one, as
   * far as the cluster accepts that.
   */
  private TopicDefinition createWithLongestRetention(TopicDefinition topic, String operation) {
    boolean isOnlyForReplays =
        !topic.spec.groups().isEmpty()
            && topic.spec.groups().stream().allMatch(ReplayGroups::isReplayGroup);
    if (!isOnlyForReplays && !originalByDeadLetterTopic.containsKey(topic.spec.topic())) {
      return createTopic(topic, operation);
    }
    TopicDefinition timeless =
        topic.storage.retention().isEmpty() ? topic.withSetting(TIME_SETTING, NO_LIMIT) : topic;
    Optional<TopicDefinition> unlimited =
        createUnlessRefused(timeless.withSetting(SIZE_SETTING, NO_LIMIT), operation);
    if (unlimited.isPresent()) {
      return unlimited.get();
    }
    TopicDefinition limited =
        createUnlessRefused(timeless, operation)
            .or(() -> createWithRetentionOfOriginal(topic, operation))
            .orElseGet(() -> createTopic(topic, operation));
    LOG.warn(
        "Messages in topic {} can expire before they are replayed, since the cluster refused to"
            + " lift its limits. Set its {} and {} as high as the cluster allows",
        topic.spec.topic(),
        TIME_SETTING,
        SIZE_SETTING);
    return limited;
  }

  private Optional<TopicDefinition> createWithRetentionOfOriginal(
      TopicDefinition topic, String operation) {
    return Optional.ofNullable(originalByDeadLetterTopic.get(topic.spec.topic()))
        .filter(_ -> topic.storage.retention().isEmpty())
        .flatMap(OriginalTopic::retention)
        .filter(time -> exceedsDefaultRetention(time, topic, operation))
        .flatMap(time ->
            createUnlessRefused(topic.withSetting(TIME_SETTING, time.toMillis()), operation));
  }

  private Optional<TopicDefinition> createUnlessRefused(TopicDefinition topic, String operation) {
    try {
      return Optional.of(createTopic(topic, operation));
    } catch (TransportException e) {
      if (!isRefusalOfSettings(e)) {
        throw e;
      }
      LOG.debug("The cluster refused topic {} with {}", topic.spec.topic(), topic, e);
      return Optional.empty();
    }
  }

  private TopicDefinition createTopic(TopicDefinition topic, String operation) {
    KafkaAdminCalls.await(
        admin.get().createTopics(List.of(topic.toNewTopic())).all(), requestTimeout, operation);
    return topic;
  }

  /**
   * Reads the default from a creation that is only validated, which needs no right on the cluster.
   * False if it cannot be read, since the default may be the longer one.
   */
  private boolean exceedsDefaultRetention(Duration time, TopicDefinition topic, String operation) {
    CreateTopicsResult validated =
        admin
            .get()
            .createTopics(
                List.of(topic.toNewTopic()), new CreateTopicsOptions().validateOnly(true));
    KafkaAdminCalls.await(validated.all(), requestTimeout, operation);
    try {
      return new TopicOrBrokerConfig(
              KafkaAdminCalls.await(
                  validated.config(topic.spec.topic()), requestTimeout, operation))
          .number(TIME_SETTING)
          .filter(millis -> millis >= 0 && millis < time.toMillis())
          .isPresent();
    } catch (TransportException _) {
      return false;
    }
  }

  /**
   * The message size that a dead-letter topic needs. Empty for other topics, or if the limit of the
   * source topic cannot be read.
   */
  private Optional<Long> maxDeadLetterBytes(String topic) {
    return Optional.ofNullable(originalByDeadLetterTopic.get(topic))
        .flatMap(origin -> settingsLookup.apply(origin.name()).value())
        .flatMap(ofOrigin -> ofOrigin.number(MAX_MESSAGE_BYTES_SETTING))
        .map(bytes ->
            Math.min(Integer.MAX_VALUE, bytes + KafkaClientSettings.MESSAGE_COPY_HEADROOM_BYTES));
  }

  private static String describeRefusal(TransportException refusal) {
    return Objects.requireNonNull(refusal.getCause()).toString();
  }

  /**
   * Looks the topic up until it is found or the deadline passes, since not every broker knows a new
   * topic yet.
   */
  private Optional<TopicDescription> awaitTopic(
      String topic, Optional<TopicDescription> earlierResult, long deadlineNanos) {
    Optional<TopicDescription> found = earlierResult;
    while (found.isEmpty()) {
      found = findTopic(topic);
      if (found.isEmpty() && !KafkaAdminCalls.pauseBeforeRetry(deadlineNanos)) {
        break;
      }
    }
    return found;
  }

  /**
   * Waits until each partition of the topic has a leader that answers. A producer that writes while
   * partitions are being created can get its sequence numbers wrong and lose its batches to the
   * delivery timeout (KAFKA-15591).
   */
  void awaitLeaders(TopicSpec spec, long deadlineNanos) {
    Map<TopicPartition, OffsetSpec> wanted = new HashMap<>();
    for (int lane = 0; lane < spec.lanes(); lane++) {
      wanted.put(new TopicPartition(spec.topic(), lane), OffsetSpec.latest());
    }
    String tried = describeOperation("Waiting for leaders", spec);
    KafkaAdminCalls.retryWhileTopicUnknown(
        Duration.ofNanos(deadlineNanos - System.nanoTime()),
        () -> {
          Duration left = Duration.ofNanos(Math.max(1, deadlineNanos - System.nanoTime()));
          return KafkaAdminCalls.await(admin.get().listOffsets(wanted).all(), left, tried);
        });
  }

  private static String describeOperation(String action, TopicSpec spec) {
    return "%s for topic %s on Kafka".formatted(action, spec.topic());
  }
}
