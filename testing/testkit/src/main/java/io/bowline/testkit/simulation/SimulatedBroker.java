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
  static final String DEAD = "orders.dead";

  private final VirtualTime time;
  private final SimulatedMachine machine;
  private final Ledger ledger;
  private final BrokerFlaw flaw;
  private final Map<String, List<Lane>> topics = new TreeMap<>();
  private final List<SimulatedSubscription> members = new ArrayList<>();
  private IsolationFlaw isolationFlaw = IsolationFlaw.NONE;
  private long mostBytes = Long.MAX_VALUE;
  private boolean down;

  /** Whether the broker confirms messages of {@link #TOPIC} and loses them. */
  boolean losing;

  /** The last growth of {@link #TOPIC}; null if it cannot grow. */
  private @Nullable Growth growth;

  /** One lane, and the messages that the group has not accepted. */
  static final class Lane {
    final int number;
    final Map<Long, Kept> unaccepted = new LinkedHashMap<>();
    long next;

    Lane(int number) {
      this.number = number;
    }
  }

  /** A stored message. */
  static final class Kept {
    final long offset;
    final Outgoing message;
    int attempts;

    /** The member that holds this message; null if none does. */
    @Nullable SimulatedSubscription holder;

    Kept(long offset, Outgoing message) {
      this.offset = offset;
      this.message = message;
    }

    /** The bytes of body, key and headers. */
    int size() {
      String key = message.key();
      int size = message.body().length + (key == null ? 0 : key.length());
      for (Map.Entry<String, String> header : message.headers().entrySet()) {
        size += header.getKey().length() + header.getValue().length();
      }
      return size;
    }
  }

  SimulatedBroker(VirtualTime time, SimulatedMachine machine, Ledger ledger, BrokerFlaw flaw) {
    this.time = time;
    this.machine = machine;
    this.ledger = ledger;
    this.flaw = flaw;
  }

  void create(String topic, int lanes) {
    List<Lane> made = new ArrayList<>();
    for (int lane = 0; lane < lanes; lane++) {
      made.add(new Lane(lane));
    }
    topics.put(topic, made);
  }

  List<Lane> lanes(String topic) {
    List<Lane> lanes = topics.get(topic);
    if (lanes == null) {
      throw new IllegalArgumentException("No topic " + topic + " in the simulation");
    }
    return lanes;
  }

  Optional<Growth> growth() {
    return Optional.ofNullable(growth);
  }

  /** Stores the state of a growth, and adds the lanes that are missing. */
  void advance(Growth next) {
    growth = next;
    List<Lane> lanes = lanes(TOPIC);
    while (lanes.size() < next.to()) {
      lanes.add(new Lane(lanes.size()));
    }
  }

  /** The fence that this record is, if the group must still wait there. */
  Optional<Fence> closedFence(Kept kept) {
    return Optional.ofNullable(kept.message.headers().get(Watermark.HEADER))
        .flatMap(mark -> Fence.read(mark, kept.message.lane()))
        .filter(
            fence ->
                lanes(TOPIC).get(fence.parent()).unaccepted.keySet().stream()
                    .anyMatch(offset -> offset <= fence.position()));
  }

  BrokerFlaw flaw() {
    return flaw;
  }

  /** Gives the broker this flaw from now on. */
  void acquire(IsolationFlaw acquired) {
    isolationFlaw = acquired;
  }

  boolean has(IsolationFlaw asked) {
    return isolationFlaw == asked;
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
   * @param answered whether its attempt has an answer already
   */
  void store(Outgoing message, boolean answered) {
    Lane lane = lanes(message.topic()).get(message.lane());
    long offset = lane.next++;
    ledger.stored(message, answered);
    ledger.note("broker", "stores " + message.messageId() + " at " + message.lane() + "/" + offset);
    if (message.topic().equals(TOPIC)) {
      boolean lost = losing || (flaw == BrokerFlaw.LOSES_WHAT_IT_STORED && time.chance(0.03));
      if (!lost) {
        lane.unaccepted.put(offset, new Kept(offset, message));
      }
    }
  }

  /** The group has accepted a message. */
  void accepted(Lane lane, Kept kept, SimulatedMachine by) {
    lane.unaccepted.remove(kept.offset);
    // Watermarks reach no handler.
    if (!kept.message.headers().containsKey(Watermark.HEADER)) {
      ledger.accepted(kept.message.messageId(), by.name);
    }
  }

  int unaccepted() {
    return lanes(TOPIC).stream().mapToInt(lane -> lane.unaccepted.size()).sum();
  }

  void join(SimulatedSubscription member) {
    members.add(member);
    ledger.note("broker", member + " joins");
  }

  /** Sets how many bytes of unsettled deliveries a member may hold from now on. */
  void boundBytes(long most) {
    mostBytes = most;
  }

  long mostBytes() {
    return mostBytes;
  }

  void bounded(String what, long count, long most) {
    if (count > most) {
      ledger.wrong(what + ": " + count + ", more than " + most);
    }
  }

  /**
   * Whether this member should hold a lane; a lane only moves when its present holder has released
   * it.
   */
  boolean isFor(SimulatedSubscription member, int lane) {
    return !members.isEmpty() && members.get(lane % members.size()) == member;
  }

  boolean isMember(SimulatedSubscription member) {
    return members.contains(member);
  }

  /** Whether a lane is free for this member. */
  boolean isFree(SimulatedSubscription asking, int lane) {
    boolean held =
        members.stream().anyMatch(other -> other != asking && other.holds().contains(lane));
    return isFor(asking, lane) && !held;
  }

  /** Removes a member, as if its lease had expired; the member learns it at its next poll. */
  void drop(SimulatedSubscription member) {
    if (members.remove(member)) {
      ledger.note("broker", "drops " + member);
      lanes(TOPIC).forEach(lane -> free(lane, member));
    }
  }

  void free(Lane lane, SimulatedSubscription member) {
    for (Kept kept : lane.unaccepted.values()) {
      if (kept.holder == member) {
        kept.holder = null;
      }
    }
  }

  /** Expires the lease of one member. */
  void dropOne() {
    if (!members.isEmpty()) {
      drop(members.get(time.random().nextInt(members.size())));
    }
  }

  /** Makes the subscription of one member unusable. */
  void breakOne() {
    if (!members.isEmpty()) {
      members.get(time.random().nextInt(members.size())).breaks();
    }
  }

  void dropAllOf(SimulatedMachine gone) {
    for (SimulatedSubscription member : List.copyOf(members)) {
      if (member.machine() == gone) {
        drop(member);
      }
    }
  }

  /** Stops for a while: sends in flight are cut and members removed; stored messages are kept. */
  void restart(Duration pause) {
    ledger.note("broker", "goes down for " + pause);
    down = true;
    List.copyOf(members).forEach(this::drop);
    time.after(
        machine,
        pause,
        () -> {
          down = false;
          ledger.note("broker", "is up");
        });
  }
}
