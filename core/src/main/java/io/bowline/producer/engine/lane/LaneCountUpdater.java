// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendCompleter;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BackgroundAudit;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.TopicGrowthMarkerWriter;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the number of lanes that a producer must use, and moves it to more: its part of the
 * protocol in {@code docs/internals/decisions/growing.md}. Each method waits for the broker, and is
 * called with the topic's {@link ProducerTopicState#laneChangeLock} lock.
 */
final class LaneCountUpdater {
  private static final Logger log = LoggerFactory.getLogger(LaneCountUpdater.class);

  /**
   * The longest time for which new messages wait while the producer switches to a higher number of
   * lanes.
   */
  private static final Duration MAX_PAUSE_FOR_LANE_CHANGE = Duration.ofSeconds(2);

  /**
   * How often a producer that switches to more lanes checks whether its earlier messages have their
   * outcomes.
   */
  private static final Duration OUTCOME_CHECK_INTERVAL = Duration.ofMillis(2);

  private final Transport transport;
  private final ToIntFunction<String> laneLookup;
  private final BackgroundAudit audit;
  private final Machine machine;
  private final SteadyClock clock;
  private final Duration confirmTimeout;
  private final SendCompleter<LaneSend> outcomes;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * What the broker has said about a topic.
   *
   * @param lanes the number to use
   * @param growth null unless it explains that number
   * @param growthReadFailure why the growth is not known; null if it is
   */
  private record LaneCountResult(
      int lanes, @Nullable Growth growth, @Nullable TransportException growthReadFailure) {
    /** Whether a producer with this number can keep the order of its keys. */
    boolean canKeepOrderFrom(int currentLaneCount) {
      return growth != null && lanes % currentLaneCount == 0;
    }

    /** The numbers of lanes by which the keys of this producer or its predecessors were sent. */
    Set<Integer> earlierLaneCounts(int currentLaneCount) {
      Set<Integer> earlier = new TreeSet<>();
      if (currentLaneCount > 0
          && currentLaneCount < lanes
          && lanes % currentLaneCount == 0
          && (growth != null || growthReadFailure != null)) {
        earlier.add(currentLaneCount);
      }
      if (growth != null && growth.state() == Growth.State.MOVING) {
        earlier.add(growth.from());
      }
      return earlier;
    }
  }

  LaneCountUpdater(Connected broker, ProducerSettings settings, SendCompleter<LaneSend> outcomes) {
    this.transport = broker.transport();
    this.audit = broker.audit();
    this.machine = broker.machine();
    this.clock = machine.newClock();
    this.confirmTimeout = settings.confirmTimeout();
    this.laneLookup = settings.sendsOnlyOutboxRows() ? transport::countLanes : transport::lanes;
    this.outcomes = outcomes;
  }

  /**
   * Prepares a topic for keys that another producer may have sent until now.
   *
   * @throws TransportException if they cannot be sent safely
   */
  void lookUpAndApplyLaneCount(ProducerTopicState topic) {
    int own = topic.laneCount();
    int count = own > 0 ? own : laneLookup.applyAsInt(topic.name);
    if (count < 1) {
      throw new TransportException(
          Verdict.NOT_STORED,
          "topic " + topic.name + " has " + count + " lanes, by what the broker says");
    }
    audit.requestForSending(topic.name);
    Growable broker = transport.capability(Growable.class).orElse(null);
    if (broker == null) {
      topic.resumeWithLaneCount(count);
      return;
    }
    LaneCountResult answer = readLaneCountToUse(broker, topic.name, broker.lanes(topic.name));
    warnIfGrowthUnreadable(topic, answer);
    if (own > 0 && answer.lanes > own) {
      TransportException failure = moveToNewLanes(broker, topic, answer);
      if (failure != null && answer.canKeepOrderFrom(own)) {
        throw failure;
      }
    } else {
      sealEarlierLanes(broker, topic, answer, confirmTimeout);
      topic.resumeWithLaneCount(own > 0 ? own : answer.lanes);
    }
  }

  private void warnIfGrowthUnreadable(ProducerTopicState topic, LaneCountResult answer) {
    if (isTemporary(answer.growthReadFailure)) {
      throttledLog.warn(
          "Sends to topic {} begin without knowing whether it is growing. If so, they may overtake"
              + " those of an earlier producer. {}",
          topic.name,
          String.valueOf(answer.growthReadFailure));
    }
  }

  private static boolean isTemporary(@Nullable TransportException failure) {
    return failure != null && failure.verdict() != Verdict.REFUSED;
  }

  /**
   * Moves the producer to more lanes if the topic has grown. Only then is the record of the growth
   * read, because that needs a further permission.
   */
  void moveIfGrown(Growable broker, ProducerTopicState topic) {
    int count = broker.lanes(topic.name);
    LaneCountResult answer =
        count > topic.laneCount() ? readLaneCountToUse(broker, topic.name, count) : null;
    if (answer == null || answer.lanes <= topic.laneCount()) {
      return;
    }
    if (answer.growthReadFailure != null && isTemporary(answer.growthReadFailure)) {
      warnOfDelayedMove(topic, answer, answer.growthReadFailure);
    } else {
      var _ = moveToNewLanes(broker, topic, answer);
    }
  }

  /**
   * If there are fewer lanes now, the topic was created again: from now on messages go to the
   * existing lanes, and those for the others are retried until their deadline.
   */
  void shrinkIfRecreated(ProducerTopicState topic) {
    int own = topic.laneCount();
    int count = laneLookup.applyAsInt(topic.name);
    if (count >= 1 && count < own && !mayBrokerCountBeOutdated(topic, count)) {
      topic.bufferNewSends();
      topic.resumeWithLaneCount(count);
      log.warn(
          "Topic {} has {} lanes and had {}: it was created again. Keys are sent to the lanes that"
              + " there are; messages for the others fail at their deadline",
          topic.name,
          count,
          own);
    }
  }

  /**
   * Whether a lower number of lanes may come from a broker that has not heard of the new lanes yet.
   * The producer must then not return to fewer lanes.
   */
  private boolean mayBrokerCountBeOutdated(ProducerTopicState topic, int brokerLaneCount) {
    Growable broker = transport.capability(Growable.class).orElse(null);
    if (broker == null) {
      return false;
    }
    LaneCountResult answer = readLaneCountToUse(broker, topic.name, brokerLaneCount);
    return topic.grewWithin(broker.settleTime())
        || isTemporary(answer.growthReadFailure)
        || answer.lanes > brokerLaneCount;
  }

  /**
   * Reads the topic's growth, to decide how many lanes to use.
   *
   * @param brokerLaneCount the broker's number of lanes. It must have been read before, since a
   *     growth is stored before its lanes exist
   */
  private static LaneCountResult readLaneCountToUse(
      Growable broker, String topic, int brokerLaneCount) {
    try {
      return broker
          .growth(topic)
          .filter(last -> last.to() >= brokerLaneCount)
          .map(last ->
              new LaneCountResult(
                  last.state() == Growth.State.PLANNED ? last.from() : last.to(), last, null))
          .orElse(new LaneCountResult(brokerLaneCount, null, null));
    } catch (TransportException unread) {
      log.debug("The growth of topic {} cannot be read", topic, unread);
      return new LaneCountResult(brokerLaneCount, null, unread);
    }
  }

  /** Moves the producer to more lanes. Returns null, or why it continues with its old lanes. */
  private @Nullable TransportException moveToNewLanes(
      Growable broker, ProducerTopicState topic, LaneCountResult answer) {
    int own = topic.laneCount();
    try {
      pauseSealAndSwitchLanes(broker, topic, answer);
    } catch (TransportException failure) {
      warnOfDelayedMove(topic, answer, failure);
      return failure;
    }
    if (answer.canKeepOrderFrom(own)) {
      log.info("Topic {} has grown: moved from {} to {} lanes", topic.name, own, answer.lanes);
    } else {
      outcomes.countLaneChangeRiskingOrder(topic.name);
      log.warn(
          "Topic {} has {} lanes and had {}. The order of keys was not protected: messages that"
              + " are sent from now on may overtake those that still wait. {}",
          topic.name,
          answer.lanes,
          own,
          answer.growthReadFailure == null
              ? "The lanes were added by hand; bowline grow keeps the order"
              : answer.growthReadFailure.getMessage());
    }
    return null;
  }

  private void warnOfDelayedMove(
      ProducerTopicState topic, LaneCountResult answer, TransportException failure) {
    throttledLog.warnFor(
        topic.name,
        "Topic {} has {} lanes, but this producer still uses {}, and tries again. {}",
        topic.name,
        answer.lanes,
        topic.laneCount(),
        failure.getMessage());
  }

  private void pauseSealAndSwitchLanes(
      Growable broker, ProducerTopicState topic, LaneCountResult answer) {
    if (topic.routing().lanes.stream().anyMatch(LaneSender::isPaused)) {
      throw moveFailure(topic, "one of its lanes is paused after failures"); // waiting is futile
    }
    int count = topic.laneCount();
    long end = clock.nanos() + MAX_PAUSE_FOR_LANE_CHANGE.toNanos();
    topic.bufferNewSends();
    try {
      awaitOutcomes(topic, end);
      sealEarlierLanes(broker, topic, answer, Duration.ofNanos(end - clock.nanos()));
      count = answer.lanes;
    } finally {
      topic.resumeWithLaneCount(count);
    }
  }

  private void awaitOutcomes(ProducerTopicState topic, long deadlineNanos) {
    try {
      for (LaneSend send : topic.unresolvedKeyedSends()) {
        while (send.unresolved) {
          if (clock.nanos() - deadlineNanos >= 0) {
            throw moveFailure(
                topic,
                "earlier messages had no outcome within "
                    + MAX_PAUSE_FOR_LANE_CHANGE.toSeconds()
                    + " s");
          }
          Threads.pause(machine, OUTCOME_CHECK_INTERVAL);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw moveFailure(topic, "the thread was interrupted");
    }
  }

  private void sealEarlierLanes(
      Growable broker, ProducerTopicState topic, LaneCountResult answer, Duration timeout) {
    Set<Integer> earlier = answer.earlierLaneCounts(topic.laneCount());
    if (!earlier.isEmpty()) {
      new TopicGrowthMarkerWriter(broker, machine)
          .write(topic.name, earlier, answer.lanes, timeout);
    }
  }

  private static TransportException moveFailure(ProducerTopicState topic, String why) {
    return new TransportException(
        Verdict.NOT_STORED, "Moving to the new lanes of topic " + topic.name + " failed: " + why);
  }
}
