// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.engine.ParallelTasks;
import io.bowline.rabbitmq.engine.connect.ChangeSignal;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.receive.ConsumeChannel.ConsumeTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** All lanes of a subscription, distributed over channels. Confined to the polling thread. */
final class SubscriptionChannels {

  /** The most lanes that an error message lists. */
  private static final int MAX_LISTED_LANES = 16;

  private final List<ChannelLaneSet> laneSets = new ArrayList<>();
  private final ConsumeTarget target;
  private final int laneCount;
  private final Function<List<Integer>, ChannelLaneSet> laneSetFactory;

  /**
   * The index of the channel whose prefetch is adapted first in the next poll: the one after the
   * last for which there was time.
   */
  private int nextChannelIndexToAdapt;

  SubscriptionChannels(
      ConsumeTarget target,
      ReconnectingConnection consuming,
      ChangeSignal signal,
      PrefetchLimit limit,
      DeliveryLimitLossReporter deliveryLimits) {
    this.target = target;
    this.laneCount = target.lanes();
    this.laneSetFactory =
        lanes -> new ChannelLaneSet(target, lanes, consuming, signal, limit, deliveryLimits);
  }

  /** Distributes the lanes over this many channels, while none is open. */
  void spreadOverChannels(int channelCount) {
    laneSets.clear();
    for (int share = 0; share < channelCount; share++) {
      laneSets.add(
          laneSetFactory.apply(
              IntStream.iterate(share, lane -> lane < laneCount, lane -> lane + channelCount)
                  .boxed()
                  .toList()));
    }
  }

  List<ChannelLaneSet> allLaneSets() {
    return laneSets;
  }

  ChannelLaneSet laneSetOf(int lane) {
    return laneSets.get(lane % laneSets.size());
  }

  /** Whether some channels are closed and may be opened now. */
  boolean canOpenChannels() {
    return laneSets.stream().anyMatch(ChannelLaneSet::canOpenChannel);
  }

  /**
   * Opens closed channels. A failure of one does not affect the others.
   *
   * @throws IOException with the first failure as its cause
   */
  void openChannels(Connection connection) throws IOException {
    AtomicReference<Exception> first = new AtomicReference<>();
    ParallelTasks.runConcurrently(
        laneSets.stream().filter(ChannelLaneSet::canOpenChannel).toList(),
        share -> {
          try {
            if (connection.isOpen()) {
              share.open(connection);
            }
          } catch (IOException | ShutdownSignalException e) {
            first.compareAndSet(null, e);
          }
        });
    if (first.get() != null) {
      throw new IOException("not all queues can be consumed", first.get());
    }
  }

  /** Applies a step to the open channels, until one returns false; whether none did. */
  boolean allChannelsMatch(Predicate<ConsumeChannel> step) {
    for (ChannelLaneSet share : laneSets) {
      ConsumeChannel channel = share.channel();
      if (channel != null && !step.test(channel)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Adapts the prefetch of each open channel and sends its due acknowledgements. Stops early if the
   * broker does not answer.
   */
  void adaptPrefetch(PrefetchDemand demand) {
    int first = nextChannelIndexToAdapt;
    for (int i = 0; i < laneSets.size(); i++) {
      int share = (first + i) % laneSets.size();
      if (demand.hasTimeForPrefetchChange(System.nanoTime())) {
        nextChannelIndexToAdapt = (share + 1) % laneSets.size();
      }
      ConsumeChannel channel = laneSets.get(share).channel();
      if (channel != null && !channel.adaptPrefetchAndAck(demand)) {
        return;
      }
    }
  }

  boolean anyChannelMatches(Predicate<ConsumeChannel> condition) {
    return !allChannelsMatch(condition.negate());
  }

  /** Which lanes are not consumed because of a failure, and the first reason; empty if none. */
  Optional<String> describeFailure() {
    Set<Integer> lanes = new TreeSet<>();
    String first = null;
    for (ChannelLaneSet share : laneSets) {
      if (share.channelFailureReason() != null) {
        lanes.addAll(share.lanes());
        first = first == null ? share.channelFailureReason() : first;
      }
    }
    if (lanes.isEmpty()) {
      return Optional.empty();
    }
    String which = lanes.size() > MAX_LISTED_LANES ? lanes.size() + " lanes" : "lanes " + lanes;
    List<String> queues = lanes.stream().limit(MAX_LISTED_LANES).map(target::queue).toList();
    return Optional.of(
        "the queues of %s cannot be consumed: %s (queues %s)".formatted(which, first, queues));
  }

  /** The lanes whose channel ended, each with the reason. */
  Map<ChannelLaneSet, String> endReasonsByLaneSet() {
    Map<ChannelLaneSet, String> ended = new LinkedHashMap<>();
    for (ChannelLaneSet share : laneSets) {
      String why = share.endReason();
      if (why != null) {
        ended.put(share, why);
      }
    }
    return ended;
  }

  /**
   * Chooses the lanes that this member has beyond its fair share, and should give up to other
   * members.
   *
   * @param memberCount the size of the group, or 0 if it was not counted again
   */
  List<ChannelLaneSet> chooseLaneSetsToGiveUp(int memberCount) {
    if (memberCount == 0) {
      return List.of();
    }
    List<Integer> held = new ArrayList<>();
    for (int share = 0; share < laneSets.size(); share++) {
      if (laneSets.get(share).isProbablyAssigned()) {
        held.add(share);
      }
    }
    // The lanes to keep are chosen at random, so that a member does not keep all busy lanes.
    Collections.shuffle(held);
    if (laneSets.stream().anyMatch(ChannelLaneSet::isNewlyTakenOver)) {
      held.sort(Comparator.comparing(share -> laneSets.get(share).keepPriority()));
    }
    laneSets.forEach(ChannelLaneSet::clearNewlyTakenOver);
    // Where lanes share channels, a member within its fair number of lanes gives up none:
    // members with different channel counts may each own a part of one channel's lanes.
    if (laneSets.size() < Math.min(RabbitSettings.MAX_CHANNELS_PER_SUBSCRIPTION, laneCount)
        && laneSets.stream().mapToInt(ChannelLaneSet::probablyAssignedLaneCount).sum()
            <= (laneCount + memberCount - 1) / memberCount) {
      return List.of();
    }
    return LaneBalancingRule.excessLanes(laneSets.size(), memberCount, held).stream()
        .map(laneSets::get)
        .toList();
  }

  /** The lanes whose channels are open and meet a condition. */
  List<ChannelLaneSet> laneSetsMatching(Predicate<ConsumeChannel> condition) {
    return laneSets.stream()
        .filter(share -> {
          ConsumeChannel channel = share.channel();
          return channel != null && condition.test(channel);
        })
        .toList();
  }

  /**
   * Gives up lanes by closing their channels gracefully. Once the broker fails to answer, the
   * remaining channels are aborted without waiting.
   */
  static void releaseAll(List<ChannelLaneSet> leaving) {
    boolean answers = true;
    for (ChannelLaneSet share : leaving) {
      if (answers) {
        answers = share.releaseLanes();
      } else {
        share.dropChannel("the broker does not answer");
      }
    }
  }
}
