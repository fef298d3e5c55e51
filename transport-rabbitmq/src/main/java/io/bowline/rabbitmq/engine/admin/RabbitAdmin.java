// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.admin;

import com.rabbitmq.client.BuiltinExchangeType;
import io.bowline.audit.Audited;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.engine.ParallelTasks;
import io.bowline.engine.Plural;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.rabbitmq.engine.audit.RabbitAudit;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.names.TopicAndGroup;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner.ProvisionedQueues;
import io.bowline.rabbitmq.engine.topology.QueueTraits;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.rabbitmq.engine.topology.UserNamedQueue;
import io.bowline.transport.Backlog;
import io.bowline.transport.Backlog.Quality;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Cluster;
import io.bowline.transport.Growth;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.ConcurrentTopicTasks;
import io.bowline.transport.engine.EnsuredGroups;
import io.bowline.transport.engine.GroupRoutingCheck;
import io.bowline.transport.engine.LetterRetentionLookup;
import io.bowline.transport.engine.QueueInspection;
import io.bowline.transport.engine.TopicTask;
import io.bowline.transport.engine.UnroutedMessageCheck;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates topics and counts their backlog. Creating a topic first declares an exchange that fixes
 * the number of lanes, so that of two clients with different numbers one is refused. Then come the
 * marker exchanges of the lanes and finally the exchange for messages, so that a client which finds
 * it finds all lanes. Thread-safe.
 */
public final class RabbitAdmin
    implements BrokerAdmin,
        BatchingAdmin,
        GroupRoutingCheck,
        UnroutedMessageCheck,
        LetterRetentionLookup,
        QueueInspection {
  private static final Logger log = LoggerFactory.getLogger(RabbitAdmin.class);

  /** Each takes a channel. That many are also used for the lanes of a single topic. */
  private static final int MAX_CONCURRENT_TOPICS = 8;

  private final EnsuredGroups ensuredGroups = new EnsuredGroups();
  private final Map<Member, TopicAndGroup> members = new WeakHashMap<>();
  private final RabbitTopicLookup topics;
  private final GroupQueueProvisioner groups;
  private final RabbitAudit audit;
  private final QueueMapping mapping;

  public RabbitAdmin(
      RabbitTopicLookup topics,
      GroupQueueProvisioner groups,
      RabbitAudit audit,
      QueueMapping mapping) {
    this.mapping = mapping;
    this.topics = topics;
    this.groups = groups;
    this.audit = audit;
  }

  @Override
  public BrokerAdmin openBatch(List<Audited> topicUses) {
    return new RabbitAdminBatch(this, topics, audit.withSharedDocuments());
  }

  @Override
  public void runTasks(List<Audited> topicUses, List<TopicTask> tasks) {
    RabbitAudit shared = audit.withSharedDocuments();
    ConcurrentTopicTasks.run(
        tasks,
        MAX_CONCURRENT_TOPICS,
        () -> new RabbitAdminBatch(this, topics, shared.forAnotherThread()));
  }

  @Override
  public void startConsumers(Set<String> consumedTopics, Runnable starts) {
    try {
      topics.readAheadDuring(consumedTopics, starts);
    } finally {
      groups.forgetEnsuredReplayQueues();
    }
  }

  @Override
  public Provisioning provide(TopicSpec spec, Mode mode) {
    return provide(spec, TopicStorage.defaults(), mode);
  }

  @Override
  public Provisioning provide(TopicSpec spec, TopicStorage storage, Mode mode) {
    return provide(spec, storage, mode, new HashMap<>());
  }

  /**
   * Creates or compares a topic.
   *
   * @param knownLayouts the existing topics that need not be read again for a comparison; gets this
   *     topic if it is read
   */
  Provisioning provide(
      TopicSpec spec, TopicStorage storage, Mode mode, Map<String, TopicLayout> knownLayouts) {
    RabbitNames.requireUnreservedTopic(spec.topic());
    RabbitNames.requireValidNames(spec.topic(), "");
    spec.groups().forEach(group -> RabbitNames.requireValidNames(spec.topic(), group));
    TopicProvisionResult topic =
        Optional.ofNullable(knownLayouts.get(spec.topic()))
            .filter(known -> mode == Mode.LOOK && known.queue() == null)
            .map(known -> compareLanes(spec, known))
            .orElseGet(() -> {
              topics.evictFromCache(spec.topic());
              return topics.withChannel(
                  "ensure topic " + spec.topic(),
                  channels -> provideTopic(channels, spec, mode, knownLayouts));
            });
    List<Part> parts = new ArrayList<>(topic.parts());
    storage
        .retention()
        .ifPresent(time ->
            parts.add(
                Part.compared(
                    "retention of topic " + spec.topic(),
                    time.toString(),
                    "that RabbitMQ keeps each message until it is acknowledged: remove the"
                        + " setting")));
    if (topic.layout().lanes() == spec.lanes()) {
      if (mode == Mode.MAKE) {
        storage.replicas().ifPresent(count -> groups.setReplicas(spec.topic(), count));
      }
      if (spec.groups().isEmpty()) {
        storage
            .replicas()
            .ifPresent(count ->
                parts.add(
                    Part.compared(
                        "replicas of topic " + spec.topic(),
                        "" + count,
                        "no queue to apply them to: name the groups")));
      }
      // Only a group that checks watermarks needs a queue for them, so its reader creates that.
      boolean isForWatermarks = WatermarkTopics.isWatermarkTopic(spec.topic());
      for (String group : isForWatermarks ? List.<String>of() : spec.groups()) {
        parts.addAll(provideGroup(spec.topic(), group, topic, storage, mode));
      }
    }
    Provisioning result = new Provisioning(spec.topic(), topic.layout().lanes(), parts);
    if (mode == Mode.MAKE) {
      ensuredGroups.add(spec, result);
    }
    if (topic.isNew()
        && spec.groups().isEmpty()
        && !WatermarkTopics.isWatermarkTopic(spec.topic())) {
      log.warn(
          "Topic {} was created without a group. RabbitMQ stores a message only for existing"
              + " groups, so sends fail until there is one. Name the groups in ensure or"
              + " bowline.topics",
          spec.topic());
    }
    return result;
  }

  /**
   * Deletes the queues and exchanges of a topic in the reverse order of their creation, for {@link
   * io.bowline.transport.TopicDeleting}.
   */
  public void delete(TopicSpec spec) {
    WatermarkTopics.specFor(spec).ifPresent(this::deleteWatermarkTopic);
    String topic = spec.topic();
    List<String> queues = new ArrayList<>();
    List<String> exchanges = new ArrayList<>(List.of(topic));
    for (String group : spec.groups()) {
      IntStream.range(0, spec.lanes())
          .forEach(lane -> queues.add(RabbitNames.queue(topic, group, lane)));
      queues.add(RabbitNames.membersQueue(topic, group));
      exchanges.add(
          RabbitNames.replayExistedMarkerExchange(
              // The group's other marker exchanges are deleted with its queues.
              topic, group));
    }
    IntStream.range(0, spec.lanes())
        .forEach(lane -> exchanges.add(RabbitNames.laneMarkerExchange(topic, lane)));
    exchanges.add(RabbitNames.laneCountGuardExchange(topic));
    topics.withChannel(
        "delete topic " + topic,
        channels -> {
          queues.forEach(
              name -> channels.runRequest("delete queue " + name, on -> on.queueDelete(name)));
          exchanges.forEach(name ->
              channels.runRequest("delete exchange " + name, on -> on.exchangeDelete(name)));
          return true;
        });
    topics.evictFromCache(topic);
  }

  /** The exchange of another program may feed queues through further exchanges. */
  @Override
  public boolean feedsOnlyGroups(String topic) {
    return topics.reloadTopic(topic).createdByBowline();
  }

  public EnsuredGroups ensuredGroups() {
    return ensuredGroups;
  }

  @Override
  public Growth planGrowth(String topic, int lanes) {
    throw new TransportException(
        Verdict.REFUSED,
        "Topic %s cannot grow on RabbitMQ: a group without the new queues would lose messages."
                .formatted(topic)
            + " Raise concurrency, add members up to the number of lanes, or use batches. For more"
            + " lanes, use bowline move --lanes to another virtual host, after the backlog");
  }

  private List<Part> provideGroup(
      String topic,
      String group,
      TopicProvisionResult provisionedTopic,
      TopicStorage storage,
      Mode mode) {
    Optional<UserNamedQueue> named = mapping.queueOfGroup(topic, group).map(UserNamedQueue::new);
    ProvisionedQueues queues =
        named.isPresent()
            ? new ProvisionedQueues(
                List.of(
                    topics.withChannel(
                        "look for the queue of group " + group, named.get()::requireExists)),
                List.of())
            : groups.provideQueues(
                topic, group, provisionedTopic.layout(), mode, provisionedTopic.isNew());
    List<Part> parts = new ArrayList<>(queues.parts());
    String what = "declared replicas of topic %s for group %s".formatted(topic, group);
    storage.replicas().ifPresent(count -> parts.add(compareReplicas(what, count, queues)));
    return parts;
  }

  /** Compares the declared replicas of the queues with the requested number. More are accepted. */
  private static Part compareReplicas(String settingLabel, int wanted, ProvisionedQueues queues) {
    if (queues.kinds().isEmpty()) {
      return Part.compared(settingLabel, "" + wanted, "a named queue, which is used as it is");
    }
    Part first = queues.parts().getFirst();
    if (first.state() != State.PRESENT && first.state() != State.DIFFERENT) {
      return new Part(settingLabel, first.state(), "" + wanted, first.found());
    }
    int least = queues.kinds().stream().map(QueueTraits::replicas).reduce(wanted, Math::min);
    return Part.compared(settingLabel, "" + wanted, "" + least);
  }

  /**
   * A topic, whether it exists or not, with the report of what was found, created or is missing.
   */
  private record TopicProvisionResult(TopicLayout layout, List<Part> parts) {
    boolean isNew() {
      return parts.getFirst().state() == State.MADE;
    }
  }

  private TopicProvisionResult provideTopic(
      AmqpChannels channels, TopicSpec spec, Mode mode, Map<String, TopicLayout> knownLayouts) {
    Optional<UserNamedQueue> named = mapping.queueOfTopic(spec.topic()).map(UserNamedQueue::new);
    if (named.isPresent()) {
      return new TopicProvisionResult(
          new TopicLayout(1, false), List.of(named.get().requireExists(channels)));
    }
    boolean there = topics.exchangeExists(channels, spec.topic());
    boolean hasWantedLanes =
        mode == Mode.MAKE
            ? tryDeclareTopic(channels, spec, there) && !hasFurtherLane(channels, spec)
            : !there;
    TopicLayout kind =
        hasWantedLanes
            ? new TopicLayout(spec.lanes(), true)
            : topics.readTopic(channels, spec.topic());
    if (mode == Mode.MAKE) {
      topics.expectLayout(spec.topic(), kind);
    }
    if (there) {
      knownLayouts.put(spec.topic(), kind);
      return compareLanes(spec, kind);
    }
    Part absent = Part.absent(mode, "topic " + spec.topic(), Plural.of(spec.lanes(), "lane"));
    return new TopicProvisionResult(kind, List.of(absent));
  }

  private static TopicProvisionResult compareLanes(TopicSpec spec, TopicLayout existing) {
    Part lanes =
        Part.compared(
            "topic " + spec.topic(),
            Plural.of(spec.lanes(), "lane"),
            Plural.of(existing.lanes(), "lane"));
    return new TopicProvisionResult(existing, List.of(lanes));
  }

  @Override
  public void useQueue(String topic, String group, String queue) {
    mapping.add(topic, group, queue);
  }

  @Override
  public List<String> topics() {
    return WatermarkTopics.withoutWatermarkTopics(requireListing("The topics", audit.topics()));
  }

  /**
   * Lists the groups of a topic from its queues. A queue that Bowline did not create counts as a
   * group if it is bound to the topic.
   */
  @Override
  public List<String> groups(String topic) {
    return listGroups(topic, audit);
  }

  /** Reads the list of all queues once, and the bindings of several topics at a time. */
  @Override
  public Map<String, List<String>> groupsByTopic(List<String> topicNames) {
    RabbitAudit shared = audit.withSharedDocuments();
    Map<String, List<String>> found = new ConcurrentHashMap<>();
    ParallelTasks.runConcurrently(
        topicNames, topic -> found.put(topic, listGroups(topic, shared.forAnotherThread())));
    return found;
  }

  private List<String> listGroups(String topic, RabbitAudit lister) {
    return requireListing("The groups of topic " + topic, lister.queueNames(topic)).stream()
        .map(queue -> mapping.groupOf(topic, queue).orElse(RabbitNames.groupOf(topic, queue)))
        .distinct()
        .sorted()
        .toList();
  }

  /** Whether the management API shows that a topic has this group and no other. */
  public boolean isOnlyGroup(String topic, String group) {
    try {
      return groups(topic).equals(List.of(group));
    } catch (TransportException _) {
      return false;
    }
  }

  private static <T> List<T> requireListing(String subject, Fact<List<T>> found) {
    return found
        .value()
        .orElseThrow(() ->
            new TransportException(
                Verdict.REFUSED,
                "%s cannot be listed: %s. To enable it: %s"
                    .formatted(subject, found.why(), found.remedy())));
  }

  @Override
  public Fact<Boolean> hasMembers(String topic, String group) {
    return Fact.of(holdsUncounted(topic, group));
  }

  /** Whether a queue of the group has a consumer. */
  @Override
  public boolean holdsUncounted(String topic, String group) {
    List<String> queues = queueNames(topic, group);
    return topics.withChannel(
        "count the consumers of topic " + topic + " in group " + group,
        channels -> {
          AtomicLong consumers = new AtomicLong();
          for (int lane = 0; lane < queues.size() && consumers.get() == 0; lane++) {
            String queue = queues.get(lane);
            channels.exists(
                "count the consumers of queue " + queue,
                channel -> consumers.set(channel.consumerCount(queue)));
          }
          return consumers.get() > 0;
        });
  }

  /** A queue that AMQP counts messages in has a leader. Only the management API knows of others. */
  @Override
  public Fact<Boolean> areQueuesInService(String topic, String group) {
    List<String> queues = queueNames(topic, group);
    return audit.haveLeaders(
        backlog(topic, group).lanes().entrySet().stream()
            .filter(lane -> lane.getValue() == 0)
            .map(lane -> queues.get(lane.getKey()))
            .toList());
  }

  /** Remembers a member for as long as anything else refers to it. */
  public void addMember(String topic, String group, Member member) {
    synchronized (members) {
      members.put(member, new TopicAndGroup(topic, group));
    }
  }

  @Override
  public List<Member> ownMembers(String topic, String group) {
    TopicAndGroup wanted = new TopicAndGroup(topic, group);
    synchronized (members) {
      return members.entrySet().stream()
          .filter(one -> one.getValue().equals(wanted))
          .map(Map.Entry::getKey)
          .toList();
    }
  }

  @Override
  public boolean isFilteredByBindings(String topic, String group) {
    String marker = RabbitNames.tagFilterMarkerExchange(topic, group);
    return mapping.queueOfGroup(topic, group).isPresent()
        || topics.withChannel(
            "look for exchange " + marker, channels -> topics.exchangeExists(channels, marker));
  }

  @Override
  public Fact<List<QueueReport>> reportQueues(String topic, String group) {
    return audit.reportQueues(queueNames(topic, group));
  }

  /**
   * Counts the ready messages in the queues of a group, without those that members hold. A queue
   * without a leader counts as empty, so the backlog is at least this.
   */
  @Override
  public Backlog backlog(String topic, String group) {
    return countBacklog(topic, group, audit);
  }

  /** Counts a backlog. If the group has no queue, this audit lists others for the error message. */
  Backlog countBacklog(String topic, String group, RabbitAudit lister) {
    List<String> queues = queueNames(topic, group);
    Map<Integer, Long> ready =
        topics.withChannel(
            "count what is left of topic " + topic + " for group " + group,
            channels -> countReadyMessages(channels, queues));
    if (ready.size() < queues.size()) {
      throw missingQueueFailure(topic, group, queues.get(ready.size()), lister);
    }
    return Backlog.ofLanes(topic, group, ready, Quality.AT_LEAST);
  }

  /** The queues of a group, by lane. */
  private List<String> queueNames(String topic, String group) {
    Optional<String> named = mapping.queueOfGroup(topic, group);
    if (named.isPresent()) {
      topics.withChannel(
          "look for the queue of group " + group, new UserNamedQueue(named.get())::requireExists);
      return List.of(named.get());
    }
    RabbitNames.requireValidNames(topic, group);
    return IntStream.range(0, topics.findTopic(topic).lanes())
        .mapToObj(lane -> RabbitNames.queue(topic, group, lane))
        .toList();
  }

  /** Only the management API reports a TTL. */
  @Override
  public Optional<Duration> findChosenRetention(String letterTopic, String topic, String group) {
    RabbitAudit shared = audit.withSharedDocuments();
    List<RabbitQueueInfo> ofLetters =
        describeQueues(letterTopic, TopicSpec.replayGroup(group), shared);
    return ChosenLetterTtl.find(ofLetters, describeQueues(topic, group, shared));
  }

  private List<RabbitQueueInfo> describeQueues(String topic, String group, RabbitAudit lister) {
    List<RabbitQueueInfo> all = lister.queues(topic).value().orElse(List.of());
    List<String> names = all.isEmpty() ? List.of() : queueNames(topic, group);
    return all.stream().filter(queue -> names.contains(queue.name())).toList();
  }

  @Override
  public OptionalLong maxMessageBytes(String topic) {
    return OptionalLong.of(topics.maxMessageBytes());
  }

  @Override
  public Optional<Cluster> cluster() {
    return Optional.of(topics.cluster());
  }

  @Override
  public Map<String, String> versions() {
    return topics.withChannel(
        "read the version",
        channels -> {
          Map<String, String> found = new HashMap<>();
          channels.runRequest(
              "read the version",
              on ->
                  found.put(
                      "broker",
                      "RabbitMQ " + on.getConnection().getServerProperties().get("version")));
          return found;
        });
  }

  @Override
  public TopicAudit audit(String topic) {
    return auditForGroups(topic, List.of());
  }

  @Override
  public TopicAudit auditForGroups(String topic, List<String> groups) {
    return audit.auditTopic(topic, topics.reloadTopic(topic), groups);
  }

  @Override
  public Optional<Finding> findRoutingProblem(Finding.Check check, String topic, String group) {
    return audit.findRoutingProblem(check, topic, group);
  }

  /** Counts the ready messages by lane, up to the first queue that does not exist. */
  private static Map<Integer, Long> countReadyMessages(AmqpChannels channels, List<String> queues) {
    Map<Integer, Long> counted = new HashMap<>();
    for (int lane = 0; lane < queues.size(); lane++) {
      String queue = queues.get(lane);
      AtomicLong messages = new AtomicLong();
      String what = "count the messages of queue " + queue;
      if (!channels.exists(what, channel -> messages.set(channel.messageCount(queue)))) {
        break;
      }
      counted.put(lane, messages.get());
    }
    return counted;
  }

  /**
   * The queues on a topic's exchange that are neither Bowline's nor named for a group, if known.
   */
  private List<String> listUnnamedQueues(String topic, RabbitAudit lister) {
    return lister.queueNames(topic).value().orElse(List.of()).stream()
        .filter(queue -> RabbitNames.groupOf(topic, queue).equals(queue))
        .filter(queue -> !mapping.isMappedToTopic(topic, queue))
        .sorted()
        .toList();
  }

  /** The group may read an existing queue, which only its own service names. */
  private TransportException missingQueueFailure(
      String topic, String group, String queue, RabbitAudit lister) {
    // Consumers keep counting their dead letters, which must not load the management API.
    List<String> unnamed =
        ReplayGroups.isReplayGroup(group) ? List.of() : listUnnamedQueues(topic, lister);
    if (unnamed.isEmpty()) {
      return new TransportException(
          Verdict.REFUSED,
          ("Group '%1$s' has no queue '%2$s', so Bowline stores no messages for it. Check the"
                  + " group's name. If it reads an existing queue, add queue.%3$s/%1$s=QUEUE to the"
                  + " address. Otherwise its queue is created with the topic, by TopicSpec.groups,"
                  + " or by the first member")
              .formatted(group, queue, topic));
    }
    boolean isQueue = unnamed.contains(group);
    return new TransportException(
        Verdict.REFUSED,
        ("%sExchange '%s' feeds %s, which Bowline did not create. Name the group that reads each:"
                + " add queue.%2$s/GROUP=%s to the address")
            .formatted(
                isQueue
                    ? ""
                    : "Group '%s' has no queue of its own: check its name. ".formatted(group),
                topic,
                (unnamed.size() == 1 ? "the queue " : "the queues ") + String.join(", ", unnamed),
                isQueue ? group : unnamed.getFirst()));
  }

  /** Declares the exchanges of a topic; false if it is foreign, or has another number of lanes. */
  private boolean tryDeclareTopic(AmqpChannels channels, TopicSpec spec, boolean exists) {
    String topic = spec.topic();
    if (exists && !topics.exchangeExists(channels, RabbitNames.laneCountGuardExchange(topic))) {
      // The exchange was not created by Bowline, so nothing is added to it.
      return false;
    }
    if (!tryReserveLaneCount(channels, spec)) {
      return false;
    }
    for (int lane = spec.lanes() - 1; lane >= 0; lane--) {
      declareInternalExchange(channels, RabbitNames.laneMarkerExchange(topic, lane), Map.of());
    }
    channels.runRequest(
        "declare exchange " + topic,
        channel -> channel.exchangeDeclare(topic, BuiltinExchangeType.DIRECT, true));
    return true;
  }

  /** Whether a deleted topic of the same name has left the marker of one more lane. */
  private boolean hasFurtherLane(AmqpChannels channels, TopicSpec spec) {
    return topics.exchangeExists(
        channels, RabbitNames.laneMarkerExchange(spec.topic(), spec.lanes()));
  }

  /** Whether the topic may be created: not if it exists with another number of lanes. */
  private boolean tryReserveLaneCount(AmqpChannels channels, TopicSpec spec) {
    String last = RabbitNames.laneMarkerExchange(spec.topic(), spec.lanes() - 1);
    try {
      // alternate-exchange is the only argument that the broker compares when an exchange is
      // declared again.
      declareInternalExchange(
          channels,
          RabbitNames.laneCountGuardExchange(spec.topic()),
          Map.of("alternate-exchange", last));
      return true;
    } catch (TransportException e) {
      boolean other =
          e.verdict() == Verdict.REFUSED
              && topics.exchangeExists(channels, spec.topic())
              && topics.readTopic(channels, spec.topic()).lanes() != spec.lanes();
      if (!other) {
        throw e;
      }
      return false;
    }
  }

  private static void declareInternalExchange(
      AmqpChannels channels, String name, Map<String, Object> arguments) {
    channels.runRequest(
        "declare exchange " + name,
        channel ->
            channel.exchangeDeclare(
                name, BuiltinExchangeType.FANOUT, true, false, true, arguments));
  }

  private void deleteWatermarkTopic(TopicSpec side) {
    try {
      delete(side);
    } catch (TransportException failure) {
      log.debug("Topic {} is not deleted", side.topic(), failure);
    }
  }

  @Override
  public boolean needsWatermarkTopic(String topic) {
    return topics.findTopic(topic).createdByBowline();
  }
}
