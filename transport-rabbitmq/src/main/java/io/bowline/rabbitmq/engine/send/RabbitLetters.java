// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.names.TopicGroup;
import io.bowline.rabbitmq.engine.topology.ExchangeType;
import io.bowline.rabbitmq.engine.topology.GroupQueues;
import io.bowline.rabbitmq.engine.topology.NamedQueue;
import io.bowline.rabbitmq.engine.topology.RabbitTopics;
import io.bowline.rabbitmq.engine.topology.RabbitTopics.Topic;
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
 * GroupQueues#mayHaveMissedLetters late}.
 */
public final class RabbitLetters implements LetterQueues {
  private static final Logger log = LoggerFactory.getLogger(RabbitLetters.class);

  /**
   * Marks a dead letter whose replay queue was verified. Its value names topic and group, since
   * further copies of the letter keep the header.
   */
  static final String VERIFIED_REPLAY_QUEUE_HEADER = DeadLetterHeaders.PREFIX + "kept-for";

  /** The most groups about which one replay remembers the broker's answer. */
  private static final int MAX_CACHED_GROUPS = 1_000;

  private final RabbitTopics topics;
  private final GroupQueues groups;
  private final QueueMapping mapping;
  private final ReplayRoutes replayRoutes;
  private final OncePerMinute warningThrottle = new OncePerMinute();

  /** The last check of the replay queues of each group whose letters this transport sends. */
  private final Map<TopicGroup, Look> lastReplayQueueChecks = new ConcurrentHashMap<>();

  /**
   * One check of a group's replay queues.
   *
   * @param startedAtNanos by {@link System#nanoTime}
   * @param verified false if the queues could not be verified
   */
  private record Look(long startedAtNanos, boolean verified) {}

  public RabbitLetters(RabbitTopics topics, GroupQueues groups, QueueMapping mapping) {
    this.topics = topics;
    this.groups = groups;
    this.mapping = mapping;
    this.replayRoutes = new ReplayRoutes(topics, groups, mapping);
  }

  @Override
  public void keepLetters(String topic, String group) {
    TopicGroup owner = new TopicGroup(topic, group);
    String named = configuredReplayQueue(owner);
    if (named == null) {
      ensureReplayQueues(owner, true);
    } else {
      topics.withChannel("look for queue " + named, new NamedQueue(named)::requireExists);
    }
  }

  /** The existing queue from which the group's letters are replayed, if the address names one. */
  private @Nullable String configuredReplayQueue(TopicGroup owner) {
    String named = mapping.queueOfPropertySuffix(owner.replayGroup().toString());
    return named == null ? mapping.queueOfPropertySuffix(owner.topic()) : named;
  }

  /** Whether a send is a dead letter that was accepted after the last check of its replay queue. */
  boolean needsReplayQueueCheck(Publication publication) {
    TopicGroup owner = owningGroup(publication.message());
    Look last = owner == null ? null : lastReplayQueueChecks.get(owner);
    return last != null && publication.acceptedAtNanos() - last.startedAtNanos > 0;
  }

  /**
   * Checks the replay queue of a dead letter, and recreates it if it is missing. One check serves
   * all letters that wait.
   */
  void checkReplayQueue(Publication publication) {
    if (needsReplayQueueCheck(publication)) {
      ensureReplayQueues(Objects.requireNonNull(owningGroup(publication.message())), false);
    }
  }

  /**
   * @param bindExistingQueues whether existing queues are bound too, since their creator may not
   *     have finished
   */
  private void ensureReplayQueues(TopicGroup owner, boolean bindExistingQueues) {
    long began = System.nanoTime();
    Topic topic = topics.findTopic(owner.topic());
    String reader = owner.replayGroup().group();
    RabbitNames.requireValidNames(owner.topic(), reader);
    boolean missing = false;
    boolean found = false;
    try {
      missing = !groups.findMissingLanes(owner.topic(), reader, topic.lanes()).isEmpty();
      found = !missing;
      if (missing || (bindExistingQueues && !lastReplayQueueChecks.containsKey(owner))) {
        groups.ensureQueues(owner.topic(), reader, topic, GroupQueues.Keys.LANE);
        groups.recordReplayQueuesExist(
            owner.topic(), reader); // also if an earlier version made them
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
    lastReplayQueueChecks.put(owner, new Look(began, found));
  }

  private static TransportException missingQueueFailure(
      TopicGroup owner, TransportException failure) {
    return new TransportException(
        Verdict.REFUSED,
        ("Topic %s has no queue for group %s, so the dead letters of %s could not be replayed."
                + " Create it by ensure of topic %1$s with group %2$s, or allow this user to: %s")
            .formatted(
                owner.topic(), owner.replayGroup().group(), owner.group(), failure.getMessage()),
        failure);
  }

  private void warnUnverified(TopicGroup owner, TransportException failure) {
    if (warningThrottle.allows(owner.toString())) {
      log.warn(
          "Cannot verify that topic {} has a queue for group {}, from which the dead letters of {}"
              + " are replayed. They are sent to the queues that it has: {}",
          owner.topic(),
          owner.replayGroup().group(),
          owner.group(),
          failure.getMessage());
    }
  }

  private @Nullable TopicGroup owningGroup(Outgoing message) {
    String group =
        lastReplayQueueChecks.isEmpty() ? null : message.headers().get(DeadLetterHeaders.GROUP);
    return group == null ? null : new TopicGroup(message.topic(), group);
  }

  /**
   * Chooses the route of any outgoing message, including the extra header of a dead letter and the
   * special routing of a replay. Does not wait.
   */
  Route chooseRoute(Outgoing message, Topic topic, @Nullable ExchangeType type) {
    Route usual = Route.of(message, topic, type, mapping);
    TopicGroup owner = owningGroup(message);
    Look last = owner == null ? null : lastReplayQueueChecks.get(owner);
    return last != null && last.verified
        ? usual.withVerifiedReplayOwner(String.valueOf(owner))
        : replayRoutes.chooseRoute(message, topic, usual);
  }

  @Override
  public void routeReplays(String topic, String group) {
    replayRoutes.prepareRoute(new TopicGroup(topic, group));
  }

  @Override
  public Predicate<Received> lastCopies(String topic, String group) {
    String read = configuredReplayQueue(new TopicGroup(topic, group));
    Map<TopicGroup, Boolean> lacking = new BoundedMap<>(MAX_CACHED_GROUPS);
    return letter -> {
      TopicGroup owner =
          new TopicGroup(topic, letter.headers().getOrDefault(DeadLetterHeaders.GROUP, group));
      String named = configuredReplayQueue(owner);
      if (named != null) {
        return named.equals(read);
      }
      return !ownerHasCopy(letter, owner)
          && lacking.computeIfAbsent(
              owner, unseen -> ensureQueuesIfLettersMissed(owner, read != null));
    };
  }

  private static boolean ownerHasCopy(Received letter, TopicGroup owner) {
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
  private boolean ensureQueuesIfLettersMissed(TopicGroup owner, boolean readsNamedQueue) {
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
              + " They are copied to that queue, which may then have some of them twice",
          owner.topic(),
          UserText.escape(owner.group()));
      ensureReplayQueues(owner, true);
    }
    return late;
  }
}
