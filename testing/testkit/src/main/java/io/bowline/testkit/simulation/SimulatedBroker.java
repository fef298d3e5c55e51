// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Watermark;
import io.bowline.transport.Fence;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored messages and the members of the group: a broker that works correctly or, with a {@link
 * BrokerFlaw}, deliberately wrong. Its transports forward sends and polls to it.
 */
final class SimulatedBroker {
  static final String TOPIC = "orders";
  static final String DEAD_LETTER_TOPIC = "orders.dead";

  private final VirtualTimeScheduler time;
  private final SimulatedMachine machine;
  private final SimulationLedger ledger;
  private final BrokerFlaw flaw;
  private final Map<String, List<LaneState>> lanesByTopic = new TreeMap<>();
  private final List<SimulatedSubscription> members = new ArrayList<>();
  private SimulatedTransportFlaw transportFlaw = SimulatedTransportFlaw.NONE;
  private long maxUnsettledBytesPerMember = Long.MAX_VALUE;
  private boolean down;

  /** Whether the broker confirms messages of {@link #TOPIC} and loses them. */
  boolean losesMessages;

  /** The last growth of {@link #TOPIC}; null if it cannot grow. */
  private @Nullable Growth latestLaneGrowth;

  /** One lane, and the messages that the group has not accepted. */
  static final class LaneState {
    final int number;
    final Map<Long, StoredRecord> unacceptedByOffset = new LinkedHashMap<>();
    long nextOffset;

    LaneState(int number) {
      this.number = number;
    }
  }

  /** A stored message. */
  static final class StoredRecord {
    final long offset;
    final Outgoing message;
    int deliveryCount;

    /**
     * The member to which this message is currently delivered and not yet acknowledged; null if
     * there is none.
     */
    @Nullable SimulatedSubscription deliveredTo;

    StoredRecord(long offset, Outgoing message) {
      this.offset = offset;
      this.message = message;
    }

    /** The bytes of body, key and headers. */
    int sizeInBytes() {
      String key = message.key();
      int size = message.body().length + (key == null ? 0 : key.length());
      for (Map.Entry<String, String> header : message.headers().entrySet()) {
        size += header.getKey().length() + header.getValue().length();
      }
      return size;
    }
  }

  SimulatedBroker(
      VirtualTimeScheduler time,
      SimulatedMachine machine,
      SimulationLedger ledger,
      BrokerFlaw flaw) {
    this.time = time;
    this.machine = machine;
    this.ledger = ledger;
    this.flaw = flaw;
  }

  void createTopic(String topic, int lanes) {
    List<LaneState> made = new ArrayList<>();
    for (int lane = 0; lane < lanes; lane++) {
      made.add(new LaneState(lane));
    }
    lanesByTopic.put(topic, made);
  }

  List<LaneState> lanes(String topic) {
    List<LaneState> lanes = lanesByTopic.get(topic);
    if (lanes == null) {
      throw new IllegalArgumentException("No topic " + topic + " in the simulation");
    }
    return lanes;
  }

  Optional<Growth> latestLaneGrowth() {
    return Optional.ofNullable(latestLaneGrowth);
  }

  /** Stores the state of a growth, and adds the lanes that are missing. */
  void advanceGrowth(Growth next) {
    latestLaneGrowth = next;
    List<LaneState> lanes = lanes(TOPIC);
    while (lanes.size() < next.to()) {
      lanes.add(new LaneState(lanes.size()));
    }
  }

  /**
   * Returns the fence in this record, if the group must still wait at it. A fence blocks a new lane
   * until the earlier messages of the lane from which its keys came are acknowledged.
   */
  Optional<Fence> fenceAwaitingParentLane(StoredRecord storedMessage) {
    return Optional.ofNullable(storedMessage.message.headers().get(Watermark.HEADER))
        .flatMap(mark -> Fence.read(mark, storedMessage.message.lane()))
        .filter(fence ->
            lanes(TOPIC).get(fence.parent()).unacceptedByOffset.keySet().stream()
                .anyMatch(offset -> offset <= fence.position()));
  }

  BrokerFlaw flaw() {
    return flaw;
  }

  /** Makes the simulated transports show this deliberate fault from now on. */
  void setTransportFlaw(SimulatedTransportFlaw newFlaw) {
    transportFlaw = newFlaw;
  }

  boolean hasFlaw(SimulatedTransportFlaw candidate) {
    return transportFlaw == candidate;
  }

  SimulatedMachine machine() {
    return machine;
  }

  boolean isDown() {
    return down;
  }

  /**
   * Stores a message at the end of its lane.
   *
   * @param isSendAnswered whether its attempt has an answer already
   */
  void store(Outgoing message, boolean isSendAnswered) {
    LaneState lane = lanes(message.topic()).get(message.lane());
    long offset = lane.nextOffset++;
    ledger.recordStored(message, isSendAnswered);
    ledger.logEvent(
        "broker", "stores " + message.messageId() + " at " + message.lane() + "/" + offset);
    if (message.topic().equals(TOPIC)) {
      boolean lost =
          losesMessages || (flaw == BrokerFlaw.LOSES_WHAT_IT_STORED && time.chance(0.03));
      if (!lost) {
        lane.unacceptedByOffset.put(offset, new StoredRecord(offset, message));
      }
    }
  }

  /**
   * Removes a message that the group has acknowledged, and has the ledger check that it was
   * processed.
   */
  void onAccepted(LaneState lane, StoredRecord storedMessage, SimulatedMachine memberMachine) {
    lane.unacceptedByOffset.remove(storedMessage.offset);
    // Watermarks reach no handler, so the ledger does not check that they were processed.
    if (!storedMessage.message.headers().containsKey(Watermark.HEADER)) {
      ledger.onAccepted(storedMessage.message.messageId(), memberMachine.name);
    }
  }

  int unacceptedCount() {
    return lanes(TOPIC).stream().mapToInt(lane -> lane.unacceptedByOffset.size()).sum();
  }

  void addMember(SimulatedSubscription member) {
    members.add(member);
    ledger.logEvent("broker", member + " joins");
  }

  /** Sets how many bytes of unsettled deliveries a member may hold from now on. */
  void setMaxUnsettledBytesPerMember(long maxBytes) {
    maxUnsettledBytesPerMember = maxBytes;
  }

  long maxUnsettledBytesPerMember() {
    return maxUnsettledBytesPerMember;
  }

  void recordViolationIfAbove(String description, long count, long limit) {
    if (count > limit) {
      ledger.recordViolation(description + ": " + count + ", more than " + limit);
    }
  }

  /**
   * Whether the lane should be assigned to this member. The lane moves only once its present owner
   * has given it up.
   */
  boolean isIntendedOwner(SimulatedSubscription member, int lane) {
    return !members.isEmpty() && members.get(lane % members.size()) == member;
  }

  boolean isMember(SimulatedSubscription member) {
    return members.contains(member);
  }

  /** Whether a lane is free for this member. */
  boolean canTakeLane(SimulatedSubscription member, int lane) {
    boolean held =
        members.stream().anyMatch(other -> other != member && other.assignedLanes().contains(lane));
    return isIntendedOwner(member, lane) && !held;
  }

  /** Removes a member, as if its lease had expired; the member learns it at its next poll. */
  void dropMember(SimulatedSubscription member) {
    if (members.remove(member)) {
      ledger.logEvent("broker", "drops " + member);
      lanes(TOPIC).forEach(lane -> requeueUnacknowledged(lane, member));
    }
  }

  void requeueUnacknowledged(LaneState lane, SimulatedSubscription member) {
    for (StoredRecord kept : lane.unacceptedByOffset.values()) {
      if (kept.deliveredTo == member) {
        kept.deliveredTo = null;
      }
    }
  }

  /** Expires the lease of one member. */
  void dropRandomMember() {
    if (!members.isEmpty()) {
      dropMember(members.get(time.random().nextInt(members.size())));
    }
  }

  /** Makes the subscription of one member unusable. */
  void breakRandomSubscription() {
    if (!members.isEmpty()) {
      members.get(time.random().nextInt(members.size())).failAllFuturePolls();
    }
  }

  void dropMembersOf(SimulatedMachine endedMachine) {
    for (SimulatedSubscription member : List.copyOf(members)) {
      if (member.machine() == endedMachine) {
        dropMember(member);
      }
    }
  }

  /** Stops for a while: sends in flight are cut and members removed; stored messages are kept. */
  void restart(Duration downtime) {
    ledger.logEvent("broker", "goes down for " + downtime);
    down = true;
    List.copyOf(members).forEach(this::dropMember);
    time.schedule(
        machine,
        downtime,
        () -> {
          down = false;
          ledger.logEvent("broker", "is up");
        });
  }
}
