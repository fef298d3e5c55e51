// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Lanes;
import io.bowline.message.RawMessage;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** Divides the messages of a topic among one number of lanes. Thread-safe. */
final class LanePartitioner implements LaneSend.LaneRouting {
  private final Consumer<List<LaneSend>> rerouteAction;
  final List<LaneSender> lanes;

  volatile boolean replaced;

  private final AtomicInteger roundRobinCounter = new AtomicInteger();

  LanePartitioner(Consumer<List<LaneSend>> rerouteAction, List<LaneSender> lanes) {
    this.rerouteAction = rerouteAction;
    this.lanes = List.copyOf(lanes);
  }

  @Override
  public boolean isReplaced() {
    return replaced;
  }

  @Override
  public void reroute(List<LaneSend> sends) {
    rerouteAction.accept(sends);
  }

  /** Gives a message its lane. */
  void route(LaneSend send) {
    LaneSender lane = chooseLane(send);
    send.assignLane(this, lane, lane.windowUsage);
  }

  /** The lane of a message, by key or in rotation. */
  LaneSender chooseLane(LaneSend send) {
    if (send.key == null) {
      return nextRoundRobinLane();
    }
    // The bytes of a binary key differ from those of its text, and so may the lane.
    Optional<byte[]> binary = send.message.raw().flatMap(RawMessage::key);
    send.hasBinaryKey = binary.isPresent();
    int count = lanes.size();
    return lanes.get(
        send.hasBinaryKey ? Lanes.of(binary.orElseThrow(), count) : Lanes.of(send.key, count));
  }

  /** The next lane for a message without a key. Paused lanes are skipped, unless all are paused. */
  private LaneSender nextRoundRobinLane() {
    for (int left = lanes.size(); ; left--) {
      LaneSender lane = lanes.get(Math.floorMod(roundRobinCounter.getAndIncrement(), lanes.size()));
      if (left == 0 || !lane.isPaused()) {
        return lane;
      }
    }
  }
}
