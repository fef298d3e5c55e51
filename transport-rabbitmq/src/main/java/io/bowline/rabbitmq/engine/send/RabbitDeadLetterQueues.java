// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.names.TopicAndGroup;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.rabbitmq.engine.topology.UserNamedQueue;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sees to it that each dead letter is in a queue of its own group's replay. Thread-safe.
 *
 * <p>A letter is copied to the replay queues of all groups, and each replay removes the letters of
 * the others. That needs evidence of their own copy. So the queue is looked for before a letter is
 * published, and the header {@link #VERIFIED_REPLAY_QUEUE_HEADER} records that it was there. A
 * letter without the header is removed only if its group's queues are not {@linkplain
 * GroupQueueProvisioner#mayHaveMissedLetters late}.
 */
public final class RabbitDeadLetterQueues implements LetterQueues {
  private static final Logger log = LoggerFactory.getLogger(RabbitDeadLetterQueues.class);

  /**
   * Marks a dead letter whose replay queue was verified. Its value names topic and group, since
   * further copies of the letter keep the header.
   */
  static final String VERIFIED_REPLAY_QUEUE_HEADER = DeadLetterHeaders.PREFIX + "kept-for";

  /** The most groups about which one replay remembers the broker's answer. */
  private static final int MAX_CACHED_GROUPS = 1_000;

  private final RabbitTopicLookup topics;
  private final GroupQueueProvisioner groups;
  private final QueueMapping mapping;
  private final ReplayRouter replayRouter;
  private final WriteBackRouter writeBackRouter;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** The last check of the replay queues of each group whose letters this transport sends. */
  private final Map<TopicAndGroup, ReplayQueueCheck> lastReplayQueueChecks =
      new ConcurrentHashMap<>();

  /**
   * One check of a group's replay queues.
   *
   * @param startedAtNanos by {@link System#nanoTime}
   * @param verified false if the queues could not be verified
   */
  private record ReplayQueueCheck(long startedAtNanos, boolean verified) {}

  public RabbitDeadLetterQueues(
      RabbitTopicLookup topics, GroupQueueProvisioner groups, QueueMapping mapping) {
    this.topics = topics;
    this.groups = groups;
    this.mapping = mapping;
    this.replayRouter = new ReplayRouter(topics, groups, mapping);
    this.writeBackRouter = new WriteBackRouter(topics);
  }

  @Override
  public void keepLetters(String topic, String group) {
    TopicAndGroup owner = new TopicAndGroup(topic, group);
    String named = configuredReplayQueue(owner);
    if (named == null) {
      ensureReplayQueues(owner, true);
    } else {
      topics.withChannel("look for queue " + named, new UserNamedQueue(named)::requireExists);
    }
  }

  /** The existing queue from which the group's letters are replayed, if the address names one. */
  private @Nullable String configuredReplayQueue(TopicAndGroup owner) {
    String named = mapping.queueOfPropertySuffix(owner.replayGroup().toString());
    return named == null ? mapping.queueOfPropertySuffix(owner.topic()) : named;
  }

  /** Whether a send is a dead letter that was accepted after the last check of its replay queue. */
  boolean needsReplayQueueCheck(RabbitSend publication) {
    TopicAndGroup owner = owningGroup(publication.message());
    ReplayQueueCheck last = owner == null ? null : lastReplayQueueChecks.get(owner);
    return last != null && publication.acceptedAtNanos() - last.startedAtNanos > 0;
  }

  /**
   * Checks the replay queue of a dead letter, and recreates it if it is missing. One check serves
   * all letters that wait.
   */
  void checkReplayQueue(RabbitSend publication) {
    if (needsReplayQueueCheck(publication)) {
      ensureReplayQueues(Objects.requireNonNull(owningGroup(publication.message())), false);
    }
  }

  /**
   * @param bindExistingQueues whether existing queues are bound too, since their creator may not
   *     have finished
   */
  private void ensureReplayQueues(TopicAndGroup owner, boolean bindExistingQueues) {
    long began = System.nanoTime();
    TopicLayout topic = topics.findTopic(owner.topic());
    String reader = owner.replayGroup().group();
    RabbitNames.requireValidNames(owner.topic(), reader);
    boolean missing = false;
    boolean found = false;
    try {
      // The check before a send keeps to one channel.
      missing =
          bindExistingQueues
              ? !groups.hasAllQueues(owner.topic(), reader, topic.lanes())
              : !groups.findMissingLanes(owner.topic(), reader, topic.lanes()).isEmpty();
      found = !missing;
      boolean boundHere =
          lastReplayQueueChecks.containsKey(owner)
              || groups.wereEnsuredForStart(owner.topic(), reader);
      if (missing || (bindExistingQueues && !boundHere)) {
        groups.ensureQueues(owner.topic(), reader, topic, GroupQueueProvisioner.BindingKeys.LANE);
        // The queues are recorded also if an earlier version made them.
        groups.recordReplayQueuesExist(owner.topic(), reader);
        found = true;
      }
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      // Missing queues are an error only on Bowline's own topics, since the owner of a foreign
      // exchange may have bound another queue for the dead letters.
      if (missing && topic.createdByBowline()) {
        throw missingQueueFailure(owner, failure);
      }
      if (!found) {
        warnUnverified(owner, failure);
      }
    }
    lastReplayQueueChecks.put(owner, new ReplayQueueCheck(began, found));
  }

  private static TransportException missingQueueFailure(
      TopicAndGroup owner, TransportException failure) {
    return new TransportException(
        Verdict.REFUSED,
        ("Topic %s has no queue for group %s, so the dead letters of %s could not be replayed."
                + " Create it by ensure of topic %1$s with group %2$s, or allow this user to: %s")
            .formatted(
                owner.topic(), owner.replayGroup().group(), owner.group(), failure.getMessage()),
        failure);
  }

  private void warnUnverified(TopicAndGroup owner, TransportException failure) {
    throttledLog.warnFor(
        owner.toString(),
        "Cannot verify that topic {} has a queue for group {}, from which the dead letters of {}"
            + " are replayed. They are sent to the queues that it has: {}",
        owner.topic(),
        owner.replayGroup().group(),
        owner.group(),
        failure.getMessage());
  }

  private @Nullable TopicAndGroup owningGroup(Outgoing message) {
    String group =
        lastReplayQueueChecks.isEmpty() ? null : message.headers().get(DeadLetterHeaders.GROUP);
    return group == null || EarlierLetterHeaders.isReturnedMessage(message.headers())
        ? null
        : new TopicAndGroup(message.topic(), group);
  }

  /**
   * Chooses the route of any outgoing message, including the extra header of a dead letter and the
   * special routing of a replay. Does not wait.
   */
  PublishRoute chooseRoute(Outgoing message, TopicLayout topic, @Nullable ExchangeType type) {
    PublishRoute writeBack = writeBackRouter.findRoute(message, topic);
    if (writeBack != null) {
      return writeBack;
    }
    PublishRoute usual = PublishRoute.of(message, topic, type, mapping);
    TopicAndGroup owner = owningGroup(message);
    ReplayQueueCheck last = owner == null ? null : lastReplayQueueChecks.get(owner);
    return last != null && last.verified
        ? usual.withVerifiedReplayOwner(String.valueOf(owner))
        : replayRouter.chooseRoute(message, topic, usual);
  }

  @Override
  public void routeReplays(String topic, String group) {
    replayRouter.prepareRoute(new TopicAndGroup(topic, group));
  }

  @Override
  public boolean mayShareQueue(String topic, String group) {
    return configuredReplayQueue(new TopicAndGroup(topic, group)) != null;
  }

  @Override
  public void routeWriteBacks(String topic, String group) {
    writeBackRouter.prepareRoute(
        new TopicAndGroup(topic, group).replayGroup(), mayShareQueue(topic, group));
  }

  @Override
  public Predicate<Received> lastCopies(String topic, String group) {
    String read = configuredReplayQueue(new TopicAndGroup(topic, group));
    Map<TopicAndGroup, Boolean> lacking = new BoundedMap<>(MAX_CACHED_GROUPS);
    return letter -> {
      TopicAndGroup owner =
          new TopicAndGroup(topic, letter.headers().getOrDefault(DeadLetterHeaders.GROUP, group));
      String named = configuredReplayQueue(owner);
      if (named != null) {
        return named.equals(read);
      }
      return !ownerHasCopy(letter, owner)
          && lacking.computeIfAbsent(owner, _ -> ensureQueuesIfLettersMissed(owner, read != null));
    };
  }

  private static boolean ownerHasCopy(Received letter, TopicAndGroup owner) {
    return owner.toString().equals(letter.headers().get(VERIFIED_REPLAY_QUEUE_HEADER))
        || letter
            .stamp()
            .filter(stamp -> stamp.source().equals(owner.replayGroup().group()))
            .isPresent();
  }

  /**
   * Returns whether the owner's replay queues may lack dead letters. If they are missing or younger
   * than the topic, it also ensures them, unless their names are too long or the owner may be using
   * the named queue.
   *
   * @param readsNamedQueue whether the letters are read from a named queue, which the owner may use
   *     too
   */
  private boolean ensureQueuesIfLettersMissed(TopicAndGroup owner, boolean readsNamedQueue) {
    int lanes = topics.findTopic(owner.topic()).lanes();
    String reader = owner.replayGroup().group();
    if (!RabbitNames.isShortEnough(RabbitNames.membersQueue(owner.topic(), reader))
        || (readsNamedQueue && !groups.findMissingLanes(owner.topic(), reader, lanes).isEmpty())) {
      return true;
    }
    boolean late = groups.mayHaveMissedLetters(owner.topic(), reader, lanes);
    if (late) {
      log.warn(
          "Topic {} has dead letters of group {} that may be older than the queue of its replay."
              + " A replay copies them to that queue, which may then have some of them twice",
          owner.topic(),
          LogSafeText.formatName(owner.group()));
      ensureReplayQueues(owner, true);
    }
    return late;
  }
}
