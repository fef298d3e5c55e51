// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.audit.Audited;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.admin.KafkaBacklogCursor.OffsetRange;
import io.bowline.kafka.engine.audit.KafkaAudit;
import io.bowline.kafka.engine.connect.BatchedAdminLookups;
import io.bowline.kafka.engine.connect.PrefetchedAnswers;
import io.bowline.kafka.engine.connect.PrefetchedTopics;
import io.bowline.transport.Backlog;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Growable;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.GroupIndependentRetention;
import io.bowline.transport.engine.InheritedRetentionCheck;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain BatchingAdmin#openBatch batch} of Kafka. It asks for all its topics together, and
 * leaves what has no answer to {@link KafkaAdmin}. It offers only what an audit, a provisioning and
 * a count of backlogs call, so that nothing else can use an old answer. Confined to one thread.
 */
final class KafkaAdminBatch
    implements BrokerAdmin, GroupIndependentRetention, InheritedRetentionCheck {
  private final KafkaAdmin single;
  private final Supplier<Admin> admin;
  private final BatchedAdminLookups lookups;
  private final Duration requestTimeout;
  private final PrefetchedTopics topics;
  private final PrefetchedOffsets offsets;
  private final KafkaAudit audit;
  private final KafkaTopicProvisioner provisioner;
  private final List<Audited> topicUses;
  private @Nullable PrefetchedAnswers<String, TopicDescription> watermarkTopics;
  private @Nullable FirstUnreadTimestamps firstTimestamps;

  KafkaAdminBatch(
      KafkaAdmin single,
      Supplier<Admin> admin,
      BatchedAdminLookups lookups,
      Duration requestTimeout,
      IntSupplier maxRequestBytes,
      List<Audited> topicUses) {
    this.single = single;
    this.topicUses = topicUses;
    this.admin = admin;
    this.lookups = lookups;
    this.requestTimeout = requestTimeout;
    topics = PrefetchedTopics.fetch(admin, lookups, topicsOf(topicUses), requestTimeout);
    offsets = new PrefetchedOffsets(admin, lookups, requestTimeout, topics, topicUses);
    audit = new KafkaAudit(admin, requestTimeout, maxRequestBytes, topics);
    provisioner =
        new KafkaTopicProvisioner(
            admin,
            lookups,
            requestTimeout,
            audit::readTopicSettings,
            topics,
            offsets::hasAnsweringLeaders);
  }

  /** The topics of these uses, with their dead-letter and parking topics. */
  static Set<String> topicsOf(List<Audited> topicUses) {
    return topicUses.stream()
        .flatMap(use -> Stream.of(Optional.of(use.topic()), use.deadLetters(), use.parking()))
        .flatMap(Optional::stream)
        .collect(Collectors.toSet());
  }

  @Override
  public Provisioning ensure(TopicSpec topic, TopicStorage storage) {
    return single.ensureTopic(provisioner, topic, storage, mayLackWatermarkTopic(topic.topic()));
  }

  /** Asks for all topics of watermarks together. Whether one is as wanted is not reported. */
  private boolean mayLackWatermarkTopic(String topic) {
    if (watermarkTopics == null) {
      Set<String> names =
          topicUses.stream()
              .map(use -> WatermarkTopics.nameFor(use.topic()))
              .collect(Collectors.toSet());
      watermarkTopics = PrefetchedAnswers.fetch(names, requestTimeout, lookups::topics);
    }
    return !watermarkTopics.hasAnswer(WatermarkTopics.nameFor(topic));
  }

  @Override
  public Provisioning provide(TopicSpec topic, Mode mode) {
    return provide(topic, TopicStorage.defaults(), mode);
  }

  @Override
  public Provisioning provide(TopicSpec topic, TopicStorage storage, Mode mode) {
    return provisioner.provide(topic, storage, mode);
  }

  @Override
  public Optional<Growable> growable() {
    return single.growable();
  }

  @Override
  public TopicAudit audit(String topic) {
    return audit.auditTopic(topic);
  }

  @Override
  public Optional<Finding> findInheritedLimit(Finding.Check check, String topic) {
    return audit.findInheritedLimit(check, topic);
  }

  @Override
  public Backlog backlog(String topic, String group) {
    return prepareQuery(topic, group)
        .map(query -> query.fetchBacklog(descriptionOf(topic)))
        .orElseGet(() -> single.backlog(topic, group));
  }

  @Override
  public Backlog backlogWithAge(String topic, String group) {
    KafkaBacklogQuery query = prepareQuery(topic, group).orElse(null);
    if (query == null) {
      return single.backlogWithAge(topic, group);
    }
    Backlog backlog = query.fetchBacklog(descriptionOf(topic));
    List<OffsetRange> unread = findReadableRanges(topic, group);
    if (unread.isEmpty()) {
      return backlog;
    }
    if (firstTimestamps == null) {
      firstTimestamps = readFirstTimestampsOfAll();
    }
    return firstTimestamps.covers(unread)
        ? firstTimestamps.ageOf(unread).map(backlog::age).orElse(backlog)
        : single.backlogWithAge(topic, group);
  }

  private FirstUnreadTimestamps readFirstTimestampsOfAll() {
    List<OffsetRange> all = new ArrayList<>();
    for (Audited use : topicUses) {
      use.groups().forEach(group -> all.addAll(findReadableRanges(use.topic(), group)));
    }
    return single.readFirstTimestamps(all, requestTimeout);
  }

  /** What a group has not read; nothing if an answer is missing. */
  private List<OffsetRange> findReadableRanges(String topic, String group) {
    return prepareQuery(topic, group)
        .filter(query -> KafkaAdmin.hasReadableMessages(query.fetchBacklog(descriptionOf(topic))))
        .map(query -> query.fetchUnreadRanges(descriptionOf(topic)).ranges())
        .orElse(List.of());
  }

  @Override
  public Fact<Boolean> unreadFor(String topic, String group, Duration age) {
    return prepareQuery(topic, group)
        .flatMap(query ->
            offsets
                .offsetsYoungerThan(topic, age)
                .map(younger -> query.hasUnreadBefore(descriptionOf(topic), () -> younger)))
        .map(Fact::of)
        .orElseGet(() -> single.unreadFor(topic, group, age));
  }

  /** A query that needs no request; empty if an answer is missing. */
  private Optional<KafkaBacklogQuery> prepareQuery(String topic, String group) {
    return offsets
        .offsetsOf(topic, group)
        .map(known ->
            new KafkaBacklogQuery(admin, lookups, topic, group, requestTimeout).use(known));
  }

  private TopicDescription descriptionOf(String topic) {
    return topics.descriptions().valueOf(topic).orElseThrow();
  }
}
