// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.audit.Fact;
import io.bowline.engine.ParallelTasks;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.engine.ReplayGroups;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.Provisioning.Mode;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.Provisioning.Part.State;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.WatermarkTopics;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the queues of a group, one for each lane, if they are missing. Thread-safe. */
public final class GroupQueueProvisioner {
  private static final Logger log = LoggerFactory.getLogger(GroupQueueProvisioner.class);

  /**
   * A limit that is never reached. A quorum queue drops a message that was returned this often, by
   * default 20 times from RabbitMQ 4.0 on; and without any limit it moves returned messages to its
   * end.
   */
  public static final int UNREACHABLE_DELIVERY_LIMIT = 1_000_000_000;

  private static final String SINGLE_ACTIVE_CONSUMER = "x-single-active-consumer";

  private static final Map<String, Object> LANE_QUEUE_ARGUMENTS =
      Map.of(
          "x-queue-type",
          "quorum",
          SINGLE_ACTIVE_CONSUMER,
          true,
          "x-delivery-limit",
          UNREACHABLE_DELIVERY_LIMIT);

  private static final Map<String, Object> MEMBERS_QUEUE_ARGUMENTS =
      Map.of("x-queue-type", "quorum");

  /**
   * The wait after creating a queue. A node keeps the names of new queues in memory for up to a
   * second. If it loses power meanwhile, it restarts without the queue and without the messages
   * confirmed into it (seen on 3.10.8 and 4.0.5).
   */
  private static final Duration WAIT_AFTER_CREATION = Duration.ofMillis(1500);

  /** Matches every routing key of a topic exchange. */
  public static final String MATCH_ALL_KEY = "#";

  private final RabbitTopicLookup topics;
  private final Optional<Duration> queueExpiry;
  private final QueueMapping mapping;
  private final DeadQueueCheck deadQueues;
  private final QueueCreationGate creationGate = new QueueCreationGate();
  private final LateGroupWarner lateGroupWarner = new LateGroupWarner();
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** Queues on exchanges that Bowline did not create, each with whether it was created here. */
  private final Map<String, Boolean> createdHereByQueue = new ConcurrentHashMap<>();

  /** New queues whose bindings are not complete, so that a repeated attempt adds them. */
  private final Set<String> unboundQueues = ConcurrentHashMap.newKeySet();

  /** The replay groups whose queues an ensure has bound, by their first queue. */
  private final Set<String> ensuredReplayQueues = ConcurrentHashMap.newKeySet();

  /** The replicas of new queues, for the topics that were ensured with a number of them. */
  private final Map<String, Integer> replicasByTopic = new ConcurrentHashMap<>();

  /**
   * New queues expire when they are unused for the given time; without one they stay until they are
   * deleted.
   */
  public GroupQueueProvisioner(
      RabbitTopicLookup topics,
      Optional<Duration> queueExpiry,
      QueueMapping mapping,
      DeadQueueCheck deadQueues) {
    this.deadQueues = deadQueues;
    this.topics = topics;
    this.queueExpiry = queueExpiry;
    this.mapping = mapping;
  }

  /**
   * The operations by which a subscription inspects and recreates the queues of its group.
   *
   * @param missingLanes returns the lanes whose queues do not exist
   * @param recreateQueues creates missing queues again
   * @param queueFacts asks the management API for the queues of the topic
   * @param earlierDeletion present if a deletion of the queues has not been reported yet
   */
  public record GroupQueueAccess(
      Supplier<Set<Integer>> missingLanes,
      Runnable recreateQueues,
      Supplier<Fact<List<RabbitQueueInfo>>> queueFacts,
      Optional<QueueDeletionRecord> earlierDeletion) {}

  /**
   * The result of creating or looking up the queues of a group.
   *
   * @param kinds the kind of each lane's queue
   */
  public record ProvisionedQueues(List<Part> parts, List<QueueTraits> kinds) {}

  /** The lanes whose queues do not exist. A queue on a stopped node exists. */
  public Set<Integer> findMissingLanes(String topic, String group, int lanes) {
    return topics.withChannel(
        "look for the queues of group " + group,
        channels -> {
          Set<Integer> missing = new TreeSet<>();
          for (int lane = 0; lane < lanes; lane++) {
            if (channels.isQueueDeleted(RabbitNames.queue(topic, group, lane))) {
              missing.add(lane);
            }
          }
          return missing;
        });
  }

  /** Whether no queue of a group is missing. Takes a channel for each of up to eight lanes. */
  public boolean hasAllQueues(String topic, String group, int lanes) {
    AtomicBoolean missing = new AtomicBoolean();
    ParallelTasks.runConcurrently(
        IntStream.range(0, lanes).mapToObj(lane -> RabbitNames.queue(topic, group, lane)).toList(),
        queue -> {
          if (topics.withChannel(
              "look for the queues of group " + group,
              channels -> channels.isQueueDeleted(queue))) {
            missing.set(true);
          }
        });
    return !missing.get();
  }

  /** Whether the running start of consumers has itself bound and recorded a replay's queues. */
  public boolean wereEnsuredForStart(String topic, String replayGroup) {
    return topics.isReadAhead(topic)
        && ensuredReplayQueues.contains(RabbitNames.queue(topic, replayGroup, 0));
  }

  /** Makes later consumers bind the queues of their replays again. */
  public void forgetEnsuredReplayQueues() {
    ensuredReplayQueues.clear();
  }

  /** The routing keys by which a new queue is bound to a foreign exchange. */
  public enum BindingKeys {
    /** The queue is not bound here, but by {@link TagFilterBinder}. */
    NONE,
    /**
     * The queue is bound by its lane only. That suffices for dead letters, and takes no message of
     * other clients.
     */
    LANE,
    /**
     * The queue is bound by its lane, and by {@link GroupQueueProvisioner#MATCH_ALL_KEY} if there
     * is only one lane.
     */
    ALL
  }

  /** Creates missing queues, and returns the kind of each lane's queue. */
  public List<QueueTraits> ensureQueues(
      String topic, String group, TopicLayout topicInfo, BindingKeys keys) {
    ProvisionedQueues provided = addGroup(topic, group, topicInfo, keys);
    if (provided.parts().stream().anyMatch(part -> part.state() == State.MADE)) {
      log.info(
          "Group {} is new on topic {}, and receives what is sent from now on. If it should not be"
              + " new, check its name",
          group,
          topic);
    }
    return provided.kinds();
  }

  /** Sets the replicas of the queues that this connection creates for a topic from now on. */
  public void setReplicas(String topic, int count) {
    replicasByTopic.put(topic, count);
  }

  public LateGroupWarner lateGroupWarner() {
    return lateGroupWarner;
  }

  /**
   * Whether the group's queues may be created. False if its first queue was created by somebody
   * else on a foreign exchange: see {@link #refuseToRecreateForeignQueue}.
   */
  public boolean mayCreateQueues(String topic, String group) {
    return createdHereByQueue.getOrDefault(RabbitNames.queue(topic, group, 0), true);
  }

  /**
   * Looks up the queues of a group, and creates missing ones if the mode asks for that.
   *
   * @param newTopic whether the topic is created with them, so that they have missed nothing
   */
  public ProvisionedQueues provideQueues(
      String topic, String group, TopicLayout topicInfo, Mode mode, boolean newTopic) {
    if (mode == Mode.MAKE && !newTopic && topicInfo.createdByBowline()) {
      refuseDeadQueues(topic, group, topicInfo.lanes());
    }
    ProvisionedQueues provided =
        mode == Mode.MAKE && !newTopic
            ? addGroup(topic, group, topicInfo, BindingKeys.ALL)
            : provideQueues(topic, group, topicInfo, mode, BindingKeys.ALL);
    if (mode == Mode.MAKE) {
      recordReplayQueuesExist(topic, group);
      if (ReplayGroups.isReplayGroup(group) && topicInfo.createdByBowline()) {
        ensuredReplayQueues.add(RabbitNames.queue(topic, group, 0));
      }
    }
    return provided;
  }

  /**
   * Tries the queues of a group whose creation was cut off. The queue of members shows that, since
   * it is created last, so a complete group costs one look-up.
   */
  private void refuseDeadQueues(String topic, String group, int lanes) {
    if (hasMembersQueue(topic, group)) {
      return;
    }
    Set<Integer> missing = findMissingLanes(topic, group, lanes);
    if (missing.size() == lanes) {
      return;
    }
    // Another instance may be creating them right now.
    new ChangeSignal().awaitSignalAfter(0, WAIT_AFTER_CREATION.toNanos());
    if (!hasMembersQueue(topic, group)) {
      deadQueues.requireAlive(
          IntStream.range(0, lanes)
              .filter(lane -> !missing.contains(lane))
              .mapToObj(lane -> RabbitNames.queue(topic, group, lane))
              .toList());
    }
  }

  private boolean hasMembersQueue(String topic, String group) {
    String queue = RabbitNames.membersQueue(topic, group);
    return !topics.withChannel(
        "look for queue " + queue, channels -> channels.isQueueDeleted(queue));
  }

  /**
   * Records at the broker that a replay group's dead-letter queues exist, so that their later
   * deletion is noticed. Does nothing for other groups.
   */
  public void recordReplayQueuesExist(String topic, String group) {
    deletionRecord(topic, group).ifPresent(QueueDeletionRecord::recordQueuesExisted);
  }

  /**
   * The record of deleted queues. Empty unless the group is that of a replay, whose queues are
   * meant to last.
   */
  public Optional<QueueDeletionRecord> deletionRecord(String topic, String group) {
    return ReplayGroups.isReplayGroup(group) && queueExpiry.isEmpty()
        ? Optional.of(new QueueDeletionRecord(topics, topic, group))
        : Optional.empty();
  }

  /** Whether the queues of a replay may have missed dead letters, or do not exist. */
  public boolean mayHaveMissedLetters(String topic, String replayGroup, int lanes) {
    String marker = RabbitNames.lateReplayMarkerExchange(topic, replayGroup);
    return !findMissingLanes(topic, replayGroup, lanes).isEmpty()
        || topics.withChannel(
            "look for exchange " + marker, channels -> topics.exchangeExists(channels, marker));
  }

  /**
   * Adds a group's queues to an existing topic. For a replay group, a marker exchange first records
   * that the new queues may have missed earlier dead letters.
   */
  private ProvisionedQueues addGroup(
      String topic, String group, TopicLayout topicInfo, BindingKeys keys) {
    RabbitNames.requireValidNames(topic, group);
    if (!ReplayGroups.isReplayGroup(group)) {
      ProvisionedQueues provided = provideQueues(topic, group, topicInfo, Mode.MAKE, keys);
      // A queue that expires belongs to a tool, which has left no queue on a foreign exchange.
      if ((topicInfo.createdByBowline() || queueExpiry.isEmpty())
          && provided.parts().stream().allMatch(part -> part.state() == State.MADE)) {
        lateGroupWarner.onGroupAdded(topic, group);
      }
      return provided;
    }
    if (hasAllQueues(topic, group, topicInfo.lanes())) {
      return provideQueues(topic, group, topicInfo, Mode.MAKE, keys);
    }
    // The queues are looked for again, since another process may just have created them.
    Optional<QueueDeletionRecord> lost =
        deletionRecord(topic, group)
            .filter(record ->
                record.haveQueuesExisted()
                    && !findMissingLanes(topic, group, topicInfo.lanes()).isEmpty());
    lost.ifPresent(QueueDeletionRecord::recordQueuesDeleted);
    String marker = RabbitNames.lateReplayMarkerExchange(topic, group);
    topics.runRequest(
        "declare exchange " + marker,
        on -> on.exchangeDeclare(marker, BuiltinExchangeType.FANOUT, true, true, true, Map.of()));
    ProvisionedQueues provided = provideQueues(topic, group, topicInfo, Mode.MAKE, keys);
    // The broker deletes the marker with its last binding, and so with the queue.
    topics.runRequest(
        "bind exchange " + marker,
        on -> on.queueBind(RabbitNames.queue(topic, group, 0), marker, ""));
    recordReplayQueuesExist(topic, group);
    if (lost.isPresent()) {
      lost.get().bindDeletedMarkerToQueue();
      log.warn(
          "A queue of group {} on topic {} was deleted, with any dead letters that it held, and is"
              + " created again. If a policy with 'expires' matches it, exclude it from that"
              + " policy: it has no consumer, so it counts as unused",
          group,
          topic);
    }
    return provided;
  }

  private ProvisionedQueues provideQueues(
      String topic, String group, TopicLayout topicInfo, Mode mode, BindingKeys keys) {
    RabbitNames.requireValidNames(topic, group);
    String what = (mode == Mode.MAKE ? "create" : "look for") + " the queues of group " + group;
    DeclaredQueue[] lanes = new DeclaredQueue[topicInfo.lanes()];
    ParallelTasks.runConcurrently(
        IntStream.range(0, lanes.length)
            .mapToObj(lane -> new LaneQueueSpec(topic, group, lane, keys))
            .toList(),
        place ->
            lanes[place.lane()] =
                topics.withChannel(
                    what, channels -> provideLaneQueue(channels, place, topicInfo, mode)));
    List<Part> parts = new ArrayList<>(Stream.of(lanes).map(DeclaredQueue::part).toList());
    List<QueueTraits> kinds = Stream.of(lanes).map(DeclaredQueue::kind).toList();
    if (kinds.stream().allMatch(QueueTraits::singleActiveConsumer)) {
      String members = RabbitNames.membersQueue(topic, group);
      parts.add(
          topics
              .withChannel(
                  what,
                  channels ->
                      declareQueue(
                          channels, members, topic, MEMBERS_QUEUE_ARGUMENTS, topicInfo, mode))
              .part());
    }
    ProvisionedQueues provided = new ProvisionedQueues(parts, kinds);
    if (!WatermarkTopics.isWatermarkTopic(topic) // relays repeat what a crash loses there
        && provided.parts().stream().anyMatch(part -> part.state() == State.MADE)) {
      // This waits a fixed time, since no event shows that the new queues are on disk.
      new ChangeSignal().awaitSignalAfter(0, WAIT_AFTER_CREATION.toNanos());
    }
    return provided;
  }

  private void warnOfResemblingProperties(String topic, String group) {
    List<String> resembling = mapping.similarProperties(topic, group);
    if (!resembling.isEmpty()) {
      log.warn(
          "Group {} got a new queue on exchange {}, since the address names none for it. If {} was"
              + " meant, correct that to queue.{}/{}, and delete the new queue once nothing reads"
              + " it",
          group,
          topic,
          resembling,
          topic,
          group);
    }
  }

  private record LaneQueueSpec(String topic, String group, int lane, BindingKeys keys) {
    String queue() {
      return RabbitNames.queue(topic, group, lane);
    }
  }

  private DeclaredQueue provideLaneQueue(
      AmqpChannels channels, LaneQueueSpec laneQueue, TopicLayout topicInfo, Mode mode) {
    DeclaredQueue queue =
        declareQueue(
            channels, laneQueue.queue(), laneQueue.topic(), LANE_QUEUE_ARGUMENTS, topicInfo, mode);
    State state = queue.part().state();
    boolean made =
        state == State.MADE || (mode == Mode.MAKE && unboundQueues.contains(laneQueue.queue()));
    // Foreign queues on a foreign exchange keep their bindings. A user who may not declare a queue
    // of ours may not bind it either, but it was bound when it was created.
    if ((made && laneQueue.keys() != BindingKeys.NONE)
        || (topicInfo.createdByBowline() && mode == Mode.MAKE && state != State.UNREAD)) {
      bindQueue(channels, laneQueue, RabbitNames.routingKey(laneQueue.lane()));
    }
    if (made && !topicInfo.createdByBowline() && laneQueue.lane() == 0) {
      warnOfResemblingProperties(laneQueue.topic(), laneQueue.group());
    }
    if (made
        && laneQueue.keys() == BindingKeys.ALL
        && !topicInfo.createdByBowline()
        && topicInfo.lanes() == 1) {
      bindQueue(channels, laneQueue, MATCH_ALL_KEY);
      log.info(
          "Created queue {} on exchange {}, bound by '{}' and '{}'. A topic exchange then returns"
              + " no message and gives none to its alternate exchange; on a direct one bind the"
              + " routing keys of other writers yourself",
          laneQueue.queue(),
          laneQueue.topic(),
          laneQueue.lane(),
          MATCH_ALL_KEY);
    }
    if (made) {
      unboundQueues.remove(laneQueue.queue());
    }
    return queue;
  }

  private static void bindQueue(AmqpChannels channels, LaneQueueSpec laneQueue, String key) {
    channels.runRequest(
        "bind queue " + laneQueue.queue() + " to exchange " + laneQueue.topic(),
        channel -> channel.queueBind(laneQueue.queue(), laneQueue.topic(), key));
  }

  private Map<String, Object> withExpiry(Map<String, Object> arguments) {
    Map<String, Object> all = new HashMap<>(arguments);
    queueExpiry.ifPresent(unused -> all.put("x-expires", unused.toMillis()));
    return all;
  }

  /** A queue that was declared. */
  private record DeclaredQueue(Part part, QueueTraits kind) {}

  private DeclaredQueue declareQueue(
      AmqpChannels channels,
      String queue,
      String topicName,
      Map<String, Object> baseArguments,
      TopicLayout topic,
      Mode mode) {
    Map<String, Object> arguments = withExpiry(baseArguments);
    if (WatermarkTopics.isWatermarkTopic(topicName) && baseArguments.equals(LANE_QUEUE_ARGUMENTS)) {
      arguments.put("x-max-length", WatermarkTopics.MAX_QUEUED);
    }
    String what = "queue " + queue;
    String wanted = new TreeMap<>(arguments).toString();
    boolean old =
        channels.exists("look for queue " + queue, channel -> channel.queueDeclarePassive(queue));
    if (!old && mode == Mode.LOOK) {
      return new DeclaredQueue(Part.absent(mode, what, wanted), QueueTraits.of(baseArguments));
    }
    if (!topic.createdByBowline() && baseArguments.equals(LANE_QUEUE_ARGUMENTS)) {
      refuseToRecreateForeignQueue(queue, old);
      if (!old) {
        unboundQueues.add(queue);
      }
    }
    Integer replicaCount = replicasByTopic.get(topicName);
    if (!old && replicaCount != null) {
      arguments.put(QueueTraits.REPLICAS_ARGUMENT, replicaCount);
    }
    try {
      Map<String, Object> found =
          old
              ? QueueArgumentReader.declareAndReadArguments(channels, queue, arguments)
              : createQueue(channels, topicName, queue, arguments);
      QueueTraits actual = QueueTraits.of(found);
      if (!old) {
        return new DeclaredQueue(Part.absent(mode, what, wanted), actual);
      }
      // The number of replicas is not compared, since any number suits a consumer.
      found.remove(QueueTraits.REPLICAS_ARGUMENT);
      Part part = Part.compared(what, wanted, new TreeMap<>(found).toString());
      if (mode == Mode.MAKE && part.state() == State.DIFFERENT) {
        warnOfDifference(
            part, actual.singleActiveConsumer() || baseArguments.equals(MEMBERS_QUEUE_ARGUMENTS));
      }
      return new DeclaredQueue(part, actual);
    } catch (IOException | ShutdownSignalException e) {
      int code = RabbitErrorClassifier.replyCode(e).orElse(0);
      if (code == AMQP.ACCESS_REFUSED) {
        unboundQueues.remove(queue); // the queue is left to its owner
      }
      if (!old || (code != AMQP.PRECONDITION_FAILED && code != AMQP.ACCESS_REFUSED)) {
        throw RabbitErrorClassifier.requestFailure("declare queue " + queue, e);
      }
      String answer = RabbitErrorClassifier.describe(e);
      if (code == AMQP.ACCESS_REFUSED) {
        return unreadableQueue(what, wanted, topic, answer);
      }
      Part part = new Part(what, State.DIFFERENT, wanted, answer);
      if (mode == Mode.MAKE) {
        warnOfDifference(part, false);
      }
      return new DeclaredQueue(part, QueueTraits.ofRefusal(answer));
    }
  }

  private Map<String, Object> createQueue(
      AmqpChannels channels, String topic, String queue, Map<String, Object> arguments)
      throws IOException {
    creationGate.enter(topic);
    try {
      return QueueArgumentReader.declareAndReadArguments(channels, queue, arguments);
    } finally {
      creationGate.leave();
    }
  }

  /** Assumes that a queue of ours is unchanged if its arguments cannot be read. */
  private DeclaredQueue unreadableQueue(
      String queueLabel, String wantedArguments, TopicLayout topic, String answer) {
    if (!topic.createdByBowline()) {
      throttledLog.warnFor(
          queueLabel,
          "Whether {} has a single active consumer cannot be read, so it is used as if it had none:"
              + " without order and gap detection. Grant configure on it: {}",
          queueLabel,
          answer);
    }
    return new DeclaredQueue(
        new Part(queueLabel, State.UNREAD, wantedArguments, answer),
        topic.createdByBowline() ? QueueTraits.of(LANE_QUEUE_ARGUMENTS) : QueueTraits.UNKNOWN);
  }

  private void warnOfDifference(Part part, boolean keepsOrder) {
    throttledLog.warnFor(
        part.what(),
        "The {} exists with other arguments than Bowline sets, and is used as it is{}. Found {},"
            + " not {}",
        part.what(),
        keepsOrder
            ? ""
            : ": without a single active consumer there is no order and no gap detection",
        part.found(),
        part.wanted());
  }

  /**
   * Does not create a deleted queue on a foreign exchange again, because its bindings are unknown.
   */
  private void refuseToRecreateForeignQueue(String queue, boolean exists) {
    boolean ours = createdHereByQueue.computeIfAbsent(queue, _ -> !exists);
    if (!exists && !ours) {
      throw new TransportException(
          Verdict.REFUSED,
          "Queue '%s' was deleted. Bowline did not create it and does not know its bindings: declare and bind it again, and this consumer continues"
              .formatted(queue));
    }
  }
}
