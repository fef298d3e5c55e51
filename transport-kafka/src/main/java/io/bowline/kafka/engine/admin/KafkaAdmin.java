// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.audit.Audited;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.LogSafeText;
import io.bowline.kafka.engine.audit.DeadLetterRetention;
import io.bowline.kafka.engine.audit.KafkaAudit;
import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.kafka.engine.connect.LookupBatcher.RequestPace;
import io.bowline.kafka.engine.connect.PrefetchedTopics;
import io.bowline.kafka.engine.connect.SharedAdminClient;
import io.bowline.kafka.engine.receive.SubscribedTopicMonitor;
import io.bowline.transport.Backlog;
import io.bowline.transport.BacklogCursor;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Cluster;
import io.bowline.transport.Growable;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.EnsuredGroups;
import io.bowline.transport.engine.GroupIndependentRetention;
import io.bowline.transport.engine.InheritedRetentionCheck;
import io.bowline.transport.engine.LetterRetentionLookup;
import io.bowline.transport.engine.LogInspection;
import io.bowline.transport.engine.LogTrimming;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.LoggerFactory;

/** Requests to a cluster other than sending and receiving. Thread-safe. */
public final class KafkaAdmin
    implements BrokerAdmin,
        BatchingAdmin,
        LogTrimming,
        LogInspection,
        GroupIndependentRetention,
        InheritedRetentionCheck,
        LetterRetentionLookup {
  private final SharedAdminClient admin;
  private final BatchedAdminLookups foregroundLookups;

  private volatile BatchedAdminLookups backlogLookups;

  private final Duration requestTimeout;
  private final IntSupplier maxRequestBytes;
  private final KafkaTopicProvisioner provision;
  private final Optional<Growable> growth;
  private final Function<Map<String, Object>, Consumer<byte[], byte[]>> consumerFactory;
  private final ConsumerStartAnswers startAnswers = new ConsumerStartAnswers();
  private final EnsuredGroups ensuredGroups = new EnsuredGroups();

  /**
   * Creates the administration on top of a shared admin client.
   *
   * @param requestTimeout the longest wait for one answer
   * @param maxRequestBytes the limit of our producer, in bytes
   * @param consumerFactory opens a consumer without a group, with these further settings
   */
  public KafkaAdmin(
      SharedAdminClient admin,
      Duration requestTimeout,
      IntSupplier maxRequestBytes,
      Function<KafkaTopicProvisioner, Growable> growth,
      Function<Map<String, Object>, Consumer<byte[], byte[]>> consumerFactory) {
    this.consumerFactory = consumerFactory;
    this.admin = admin;
    this.foregroundLookups = new BatchedAdminLookups(admin, requestTimeout, RequestPace.PROMPT);
    this.backlogLookups = foregroundLookups;
    this.requestTimeout = requestTimeout;
    this.maxRequestBytes = maxRequestBytes;
    this.provision =
        new KafkaTopicProvisioner(
            admin,
            foregroundLookups,
            requestTimeout,
            topic -> newAudit().readTopicSettings(topic),
            PrefetchedTopics.NONE,
            _ -> false);
    this.growth = Optional.of(growth.apply(provision));
  }

  private KafkaAudit newAudit() {
    return new KafkaAudit(admin, requestTimeout, maxRequestBytes, PrefetchedTopics.NONE);
  }

  @Override
  public BrokerAdmin openBatch(List<Audited> topicUses) {
    return new KafkaAdminBatch(
        this, admin, foregroundLookups, requestTimeout, maxRequestBytes, topicUses);
  }

  @Override
  public void startConsumers(Set<String> topics, Runnable starts) {
    startAnswers.offerDuring(
        starts, topics, PrefetchedTopics.fetch(admin, foregroundLookups, topics, requestTimeout));
  }

  public EnsuredGroups ensuredGroups() {
    return ensuredGroups;
  }

  public ConsumerStartAnswers startAnswers() {
    return startAnswers;
  }

  @Override
  public Provisioning ensure(TopicSpec topic, TopicStorage requested) {
    return ensureTopic(provision, topic, requested, true);
  }

  /**
   * Creates a topic and its dead-letter topic if they are missing. A new dead-letter topic gets a
   * size limit that fits the original topic's largest message plus further headers, and no limit of
   * retention but the requested one.
   */
  Provisioning ensureTopic(
      KafkaTopicProvisioner provisioner,
      TopicSpec topic,
      TopicStorage requested,
      boolean mayLackWatermarkTopic) {
    KafkaTopicProvisioner withDeadLetters = provisioner.withDeadLettersOf(topic, requested);
    return new BrokerAdmin() {
      @Override
      public Provisioning provide(TopicSpec spec, Mode mode) {
        return provide(spec, TopicStorage.defaults(), mode);
      }

      @Override
      public Provisioning provide(TopicSpec spec, TopicStorage storage, Mode mode) {
        Provisioning result = withDeadLetters.provide(spec, storage, mode);
        ensuredGroups.add(spec, result);
        return result;
      }

      @Override
      public Optional<Growable> growable() {
        return growth;
      }

      @Override
      public boolean needsWatermarkTopic(String name) {
        return mayLackWatermarkTopic;
      }
    }.ensure(topic, requested);
  }

  @Override
  public Optional<Growable> growable() {
    return growth;
  }

  @Override
  public Provisioning provide(TopicSpec topic, Mode mode) {
    return provide(topic, TopicStorage.defaults(), mode);
  }

  @Override
  public Provisioning provide(TopicSpec topic, TopicStorage storage, Mode mode) {
    return provision.provide(topic, storage, mode);
  }

  /** Deletes a topic and its consumer groups, for {@link io.bowline.transport.TopicDeleting}. */
  public void delete(TopicSpec topic) {
    WatermarkTopics.specFor(topic).ifPresent(this::deleteWatermarkTopic);
    awaitDeletion(admin.get().deleteTopics(List.of(topic.topic())).all(), "topic " + topic.topic());
    for (String group : topic.groups()) {
      awaitDeletion(admin.get().deleteConsumerGroups(List.of(group)).all(), "group " + group);
    }
  }

  private void awaitDeletion(Future<?> answer, String resource) {
    try {
      KafkaAdminCalls.await(answer, requestTimeout, "Deleting " + resource + " on Kafka");
    } catch (TransportException failed) {
      Throwable cause = failed.getCause();
      if (cause instanceof GroupNotEmptyException) {
        throw new TransportException(
            Verdict.UNKNOWN,
            "Kafka cannot delete " + resource + " until the sessions of its members have ended",
            cause);
      }
      if (!(cause instanceof UnknownTopicOrPartitionException
          || cause instanceof GroupIdNotFoundException)) {
        throw failed;
      }
    }
  }

  /** Topics except internal ones such as {@code __consumer_offsets}. */
  @Override
  public List<String> topics() {
    Set<String> names =
        KafkaAdminCalls.await(
            admin.get().listTopics().names(), requestTimeout, "Listing topics on Kafka");
    return WatermarkTopics.withoutWatermarkTopics(names.stream().sorted().toList());
  }

  /**
   * Moves backlog look-ups to the background client, since each consumer of the transport may ask
   * for its backlog at intervals.
   */
  public void useForBacklogLookups(SharedAdminClient background) {
    backlogLookups = new BatchedAdminLookups(background, requestTimeout, RequestPace.BACKGROUND);
  }

  /**
   * Returns a group's backlog, counted from its committed offsets. The group needs no running
   * member.
   */
  @Override
  public Backlog backlog(String topic, String group) {
    Duration wait = requestTimeout.plus(RequestPace.BACKGROUND.maxInterval);
    TopicDescription described =
        KafkaAdminCalls.await(
            backlogLookups.topic(topic), wait, "Looking up topic " + topic + " on Kafka");
    return new KafkaBacklogQuery(admin, backlogLookups, topic, group, wait).fetchBacklog(described);
  }

  /**
   * Takes the backlog's age from the timestamps of the messages, which their producers set by
   * default.
   */
  @Override
  public Backlog backlogWithAge(String topic, String group) {
    KafkaBacklogQuery question =
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout);
    TopicDescription described = describeTopic(topic);
    Backlog backlog = question.fetchBacklog(described);
    if (!hasReadableMessages(backlog)) {
      return backlog;
    }
    try {
      List<KafkaBacklogCursor.OffsetRange> unread = question.fetchUnreadRanges(described).ranges();
      return readFirstTimestamps(unread, requestTimeout)
          .ageOf(unread)
          .map(backlog::age)
          .orElse(backlog);
    } catch (TransportException _) {
      return backlog; // the count is worth more than its age
    }
  }

  static boolean hasReadableMessages(Backlog backlog) {
    return backlog.messages() > 0 && backlog.heldBack().isEmpty();
  }

  FirstUnreadTimestamps readFirstTimestamps(
      List<KafkaBacklogCursor.OffsetRange> ranges, Duration timeout) {
    return FirstUnreadTimestamps.read(() -> consumerFactory.apply(Map.of()), ranges, timeout);
  }

  @Override
  public Optional<BacklogCursor> browse(String topic, String group) {
    KafkaBacklogQuery question =
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout);
    return Optional.of(openCursor(question.fetchUnreadRanges(describeTopic(topic))));
  }

  @Override
  public BacklogCursor browseBeyondOpenTransactions(String topic, String group) {
    KafkaBacklogCursor.UnreadRanges unread =
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout)
            .fetchUnreadRanges(describeTopic(topic));
    return new KafkaBacklogCursor(
        consumerFactory.apply(Map.of("isolation.level", "read_uncommitted")),
        unread,
        requestTimeout);
  }

  @Override
  public Map<Integer, Unread> findUnreadPositions(String topic, String group) {
    return new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout)
        .fetchUnreadRanges(describeTopic(topic)).ranges().stream()
            .collect(
                Collectors.toMap(
                    one -> one.partition().partition(),
                    one -> new Unread(one.firstUnread(), one.end())));
  }

  @Override
  public Fact<Boolean> isCompacted(String topic) {
    return newAudit()
        .readTopicSettings(topic)
        .then(all -> Fact.of(all.text("cleanup.policy").orElse("").contains("compact")));
  }

  @Override
  public Optional<BacklogCursor> browse(String topic) {
    KafkaBacklogQuery question =
        new KafkaBacklogQuery(
            admin, foregroundLookups, topic, KafkaBacklogQuery.NO_GROUP, requestTimeout);
    return Optional.of(openCursor(question.fetchUnreadRanges(describeTopic(topic))));
  }

  @Override
  public String logId(String topic) {
    return SubscribedTopicMonitor.commitMetadata(
        describeTopic(topic).topicId(),
        KafkaAdminCalls.await(clusterId(), requestTimeout, "Looking up the cluster on Kafka"));
  }

  @Override
  public BacklogCursor browseLastAcknowledged(String topic, String group, int maxPerLane) {
    KafkaBacklogQuery question =
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout);
    List<KafkaBacklogCursor.OffsetRange> read =
        question.fetchUnreadRanges(describeTopic(topic)).ranges().stream()
            .map(one -> one.lastReadRange(maxPerLane))
            .toList();
    return openCursor(new KafkaBacklogCursor.UnreadRanges(topic, read, List.of()));
  }

  @Override
  public void advanceGroup(String topic, String group, Map<Integer, Long> positions) {
    String metadata = logId(topic);
    KafkaBacklogQuery question =
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout);
    Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
    for (KafkaBacklogCursor.OffsetRange range :
        question.fetchUnreadRanges(describeTopic(topic)).ranges()) {
      long position = positions.getOrDefault(range.partition().partition(), 0L);
      if (position > range.firstUnread()) {
        commits.put(range.partition(), new OffsetAndMetadata(position, metadata));
      }
    }
    if (!commits.isEmpty()) {
      KafkaAdminCalls.await(
          admin.get().alterConsumerGroupOffsets(group, commits).all(),
          requestTimeout,
          "Moving group " + group + " forward in topic " + topic + " on Kafka");
    }
  }

  @Override
  public boolean mayTrim(String topic) {
    return trimming().mayDeleteRecords(topic)
        && newAudit()
            .readTopicSettings(topic)
            .value()
            .filter(DeadLetterRetention::isLeftToBowline)
            .isPresent();
  }

  @Override
  public Set<String> allReaders(String topic) {
    KafkaGroupLister lister =
        new KafkaGroupLister(
            admin.get(), requestTimeout, KafkaTrimRequests.describeTrimming(topic));
    Set<String> readers = new TreeSet<>(trimming().listGroupsWithMembersOn(topic, lister));
    readers.addAll(groupsByTopic(List.of(topic), lister).getOrDefault(topic, List.of()));
    return readers;
  }

  @Override
  public void deleteBefore(String topic, Map<Integer, Long> positions) {
    trimming().deleteBefore(topic, positions);
  }

  private KafkaTrimRequests trimming() {
    return new KafkaTrimRequests(admin.get(), requestTimeout);
  }

  private KafkaBacklogCursor openCursor(KafkaBacklogCursor.UnreadRanges unread) {
    return new KafkaBacklogCursor(consumerFactory.apply(Map.of()), unread, requestTimeout);
  }

  /** The groups with a commit for the topic, as far as the user may describe them. */
  @Override
  public List<String> groups(String topic) {
    return groupsByTopic(List.of(topic)).getOrDefault(topic, List.of());
  }

  @Override
  public Map<String, List<String>> groupsByTopic(List<String> topics) {
    return groupsByTopic(
        topics, new KafkaGroupLister(admin.get(), requestTimeout, describeListing(topics)));
  }

  private Map<String, List<String>> groupsByTopic(List<String> topics, KafkaGroupLister lister) {
    String tried = describeListing(topics);
    Map<String, ListConsumerGroupOffsetsSpec> all = new HashMap<>();
    lister
        .listCommittingGroups()
        .forEach(group -> all.put(group, new ListConsumerGroupOffsetsSpec()));
    topics.forEach(topic -> all.remove(KafkaTopicGrowth.growthRecordGroupOf(topic)));
    Map<String, Set<String>> readers = new HashMap<>();
    if (!all.isEmpty()) {
      KafkaAdminCalls.await(admin.get().listConsumerGroupOffsets(all).all(), requestTimeout, tried)
          .forEach((group, offsets) ->
              offsets
                  .keySet()
                  .forEach(
                      at -> readers.computeIfAbsent(at.topic(), _ -> new TreeSet<>()).add(group)));
    }
    Map<String, List<String>> groups = new HashMap<>();
    topics.forEach(topic -> groups.put(topic, List.copyOf(readers.getOrDefault(topic, Set.of()))));
    return groups;
  }

  private static String describeListing(List<String> topics) {
    return "Listing the groups of topic " + LogSafeText.formatList(topics) + " on Kafka";
  }

  /** Whether the group exists, which on Kafka means that it has members or committed offsets. */
  @Override
  public boolean knowsGroup(String topic, String group) {
    return new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout)
        .hasCommitsOrMembers();
  }

  @Override
  public Fact<Boolean> hasMembers(String topic, String group) {
    return Fact.of(
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout).hasMembers());
  }

  /**
   * Whether the group has an unread message older than the given age. This relies on message
   * timestamps, which the producer sets unless the topic is configured otherwise.
   */
  @Override
  public Fact<Boolean> unreadFor(String topic, String group, Duration age) {
    KafkaBacklogQuery question =
        new KafkaBacklogQuery(admin, foregroundLookups, topic, group, requestTimeout);
    return Fact.of(question.hasUnreadOlderThan(describeTopic(topic), age));
  }

  @Override
  public TopicAudit audit(String topic) {
    return newAudit().auditTopic(topic);
  }

  @Override
  public Optional<Finding> findInheritedLimit(Finding.Check check, String topic) {
    return newAudit().findInheritedLimit(check, topic);
  }

  @Override
  public Optional<Duration> findChosenRetention(String letterTopic, String topic, String group) {
    var audit = newAudit();
    return audit
        .readTopicSettings(letterTopic)
        .value()
        .flatMap(ofLetters ->
            audit
                .readTopicSettings(topic)
                .value()
                .flatMap(ofOriginal -> DeadLetterRetention.findChosenTime(ofLetters, ofOriginal)));
  }

  @Override
  public OptionalLong maxMessageBytes(String topic) {
    Optional<Long> ofTopic =
        topics().contains(topic) ? fetchMaxMessageBytes(topic) : Optional.empty();
    return OptionalLong.of(Math.min(maxRequestBytes.getAsInt(), ofTopic.orElse(Long.MAX_VALUE)));
  }

  @Override
  public Optional<Cluster> cluster() {
    Set<String> id = Set.of();
    try {
      String answer =
          KafkaAdminCalls.await(clusterId(), requestTimeout, "Looking up the cluster on Kafka");
      id = answer == null || answer.isEmpty() ? id : Set.of(answer);
    } catch (TransportException failed) {
      if (failed.verdict() != Verdict.REFUSED) {
        throw failed;
      }
    }
    return Optional.of(new Cluster("", id, id));
  }

  /**
   * Returns the cluster's {@code metadata.version} level as the broker's version, since Kafka does
   * not report its release number.
   */
  @Override
  public Map<String, String> versions() {
    var level =
        KafkaAdminCalls.await(
                admin.get().describeFeatures().featureMetadata(),
                requestTimeout,
                "Reading the features of Kafka")
            .finalizedFeatures()
            .get("metadata.version");
    return level == null
        ? Map.of()
        : Map.of("broker", "Kafka, metadata.version " + level.maxVersionLevel());
  }

  public Future<String> clusterId() {
    return foregroundLookups.clusterId();
  }

  /**
   * Describes a topic.
   *
   * @throws TransportException REFUSED if it does not exist
   */
  public TopicDescription describeTopic(String topic) {
    return provision.describeTopic(topic);
  }

  /**
   * How many partitions a topic has.
   *
   * @throws TransportException REFUSED if it does not exist
   */
  public int fetchPartitionCount(String topic) {
    return provision.describeTopic(topic).partitions().size();
  }

  /** The {@code max.message.bytes} of a topic; empty without the permission to ask. */
  public Optional<Long> fetchMaxMessageBytes(String topic) {
    return newAudit()
        .readTopicSettings(topic)
        .value()
        .flatMap(all -> all.number("max.message.bytes"));
  }

  private void deleteWatermarkTopic(TopicSpec side) {
    try {
      delete(side);
    } catch (TransportException failure) {
      LoggerFactory.getLogger(KafkaAdmin.class)
          .debug("Topic {} is not deleted", side.topic(), failure);
    }
  }
}
