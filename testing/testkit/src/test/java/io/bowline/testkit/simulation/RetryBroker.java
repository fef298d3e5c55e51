// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.testkit.simulation.RetryLedger.Copy;
import io.bowline.testkit.simulation.RetryLedger.Seen;
import io.bowline.testkit.simulation.RetryLedger.Sent;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The broker of a {@link RetryScenario}. Unlike {@link SimulatedBroker} it redelivers in the
 * different ways of the real brokers, and knows at each moment which delivery is the valid one.
 */
final class RetryBroker {
  static final int LANES = 2;

  /** The most messages of a shared lane that a member receives in one turn. */
  private static final int TURN = 6;

  /** How lanes are distributed and acknowledged. */
  enum Kind {
    /** As Kafka: the next owner receives everything from the oldest unacknowledged message. */
    POSITIONS,
    /** As RabbitMQ: the next owner receives the unacknowledged messages. */
    QUEUES,
    /** As RocketMQ: members take turns in each lane, and lose deliveries without notice. */
    TURNS
  }

  private static final class Kept {
    final Sent sent;
    int deliveries;
    boolean acknowledged;
    @Nullable Member holder;

    Kept(Sent sent) {
      this.sent = sent;
    }
  }

  final Kind kind;
  private final VirtualTimeScheduler time;
  private final RetryLedger ledger;
  private final List<List<Kept>> lanes =
      Stream.<List<Kept>>generate(ArrayList::new).limit(LANES).toList();
  private final List<Member> members = new ArrayList<>();

  RetryBroker(VirtualTimeScheduler time, RetryLedger ledger) {
    this.time = time;
    this.ledger = ledger;
    this.kind = Kind.values()[time.random().nextInt(Kind.values().length)];
  }

  void add(Sent message) {
    lanes.get(message.lane).add(new Kept(message));
  }

  boolean isEmpty() {
    return lanes.stream().allMatch(List::isEmpty);
  }

  /** Whether this delivery is the latest one of its message, and still belongs to the member. */
  boolean holds(SimulatedMachine machine, Copy copy) {
    return find(machine, copy) != null;
  }

  private @Nullable Kept find(SimulatedMachine machine, Copy copy) {
    return lanes.get(copy.sent().lane).stream()
        .filter(kept -> kept.sent == copy.sent() && kept.deliveries == copy.delivery())
        .filter(kept -> kept.holder != null && kept.holder.machine == machine)
        .findAny()
        .orElse(null);
  }

  /** Whether the lane is assigned to this member. */
  boolean owns(SimulatedMachine machine, int lane) {
    return members.stream().anyMatch(one -> one.machine == machine && one.assigned.contains(lane));
  }

  /** Takes its lanes and deliveries from a member, which learns that later or never. */
  void drop(SimulatedMachine machine) {
    for (Member member : List.copyOf(members)) {
      if (member.machine == machine) {
        ledger.note("broker", "drops " + machine);
        members.remove(member);
        member.assigned.forEach(member::giveUp);
      }
    }
  }

  /** The transport of a member; it sends only dead letters. */
  Transport client(SimulatedMachine machine) {
    return new Transport() {
      @Override
      public int lanes(String topic) {
        return LANES;
      }

      @Override
      public CompletableFuture<Receipt> send(Outgoing letter) {
        machine.throwIfCrashed();
        CompletableFuture<Receipt> answer = new CompletableFuture<>();
        time.schedule(machine, time.randomDurationUpTo(20), () -> deadLetter(letter, answer));
        return answer;
      }

      @Override
      public Subscription subscribe(SubscriptionSpec spec, LaneListener listener) {
        machine.throwIfCrashed();
        Member member = new Member(machine, listener);
        members.add(member);
        return member;
      }

      @Override
      public BrokerAdmin admin() {
        throw new UnsupportedOperationException("The topics of a simulation exist");
      }

      @Override
      public void close() {}
    };
  }

  private void deadLetter(Outgoing letter, CompletableFuture<Receipt> answer) {
    if (time.chance(0.1)) {
      answer.completeExceptionally(new TransportException(Verdict.NOT_STORED, "on purpose"));
      return;
    }
    Sent message = ledger.copy(letter.headers()).sent();
    message.deadLettered = true;
    ledger.note("broker", "has the dead letter of " + message);
    ledger.count(Seen.DEAD_LETTER, true);
    answer.complete(new Receipt(letter.messageId(), letter.topic(), letter.lane(), "?"));
  }

  private record Delivered(Copy copy) implements Delivery {
    @Override
    public String topic() {
      return SimulatedBroker.TOPIC;
    }

    @Override
    public int lane() {
      return copy.sent().lane;
    }

    @Override
    public @Nullable String key() {
      return copy.sent().key;
    }

    @Override
    public Map<String, String> headers() {
      return copy.headers();
    }

    @Override
    public byte[] body() {
      return RetryScenario.SENT.getBytes(UTF_8);
    }

    @Override
    public int attempt() {
      return copy.delivery();
    }

    @Override
    public String position() {
      return Integer.toString(copy.sent().number);
    }

    @Override
    public String nativeId() {
      return copy.sent().id();
    }
  }

  /** Its acknowledgements reach the broker at the end of its next poll. */
  private final class Member implements Subscription, LanePausing {
    final SimulatedMachine machine;
    final Set<Integer> assigned = new TreeSet<>();
    private final LaneListener listener;
    private final List<Copy> accepted = new ArrayList<>();

    Member(SimulatedMachine machine, LaneListener listener) {
      this.machine = machine;
      this.listener = listener;
    }

    @Override
    public List<Delivery> poll(int max, Duration timeout) {
      return poll(max, _ -> max, timeout);
    }

    @Override
    public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
      // Longer waits delay acknowledgements, and spare the simulation most of its thread switches.
      time.await(
          () -> max > 0 && offersAny(room),
          timeout.isZero() ? timeout : timeout.plus(time.randomDurationUpTo(300)));
      boolean endsTurn = !holdsLanesAlone() && !accepted.isEmpty();
      commit();
      if (endsTurn) {
        machine.sleepInVirtualTime(
            time.randomDurationUpTo(1)); // or no other member would get the next turn
      }
      if (rebalance()) {
        return List.of(); // the room of the lanes has changed
      }
      List<Delivery> taken = new ArrayList<>();
      for (int lane : assigned) {
        int most = Math.min(max - taken.size(), room.applyAsInt(lane));
        if (offers(lane, most)) {
          lanes.get(lane).stream()
              .filter(kept -> kept.holder == null)
              .limit(holdsLanesAlone() ? most : Math.min(most, 1 + time.random().nextInt(TURN)))
              .forEach(kept -> taken.add(deliver(kept)));
        }
      }
      return taken;
    }

    private boolean offersAny(IntUnaryOperator room) {
      for (int lane : assigned) {
        if (offers(lane, room.applyAsInt(lane))) {
          return true;
        }
      }
      return false;
    }

    private boolean offers(int lane, int room) {
      List<Kept> all = lanes.get(lane);
      // Messages are delivered in order, so the held ones come first.
      return room > 0
          && !all.isEmpty()
          && all.get(holdsLanesAlone() ? all.size() - 1 : 0).holder == null;
    }

    private Delivery deliver(Kept kept) {
      SimulatedMachine storedBy = kept.sent.storedBy;
      ledger.count(
          Seen.CRASH_BETWEEN_INSERT_AND_ACKNOWLEDGEMENT, storedBy != null && !storedBy.alive);
      kept.holder = this;
      Copy copy = new Copy(kept.sent, ++kept.deliveries);
      ledger.note(machine, "receives " + copy);
      return new Delivered(copy);
    }

    /** Reports lost, revoked and new lanes; returns whether there were any. */
    private boolean rebalance() {
      Set<Integer> before = new TreeSet<>(assigned);
      if (!members.contains(this)) {
        if (holdsLanesAlone() && !before.isEmpty()) {
          machine.sleepInVirtualTime(
              time.randomDurationUpTo(time.chance(0.5) ? 3_000 : 1)); // its other threads go on
          listener.lost(before);
          assigned.clear();
        }
        members.add(this);
        return true;
      }
      revoke(new TreeSet<>(before.stream().filter(lane -> !isDue(lane)).toList()));
      for (int lane = 0; lane < LANES; lane++) {
        if (isDue(lane) && isFree(lane) && assigned.add(lane)) {
          ledger.note(machine, "is assigned lane " + lane);
          listener.assigned(Set.of(lane));
        }
      }
      return !assigned.equals(before);
    }

    private boolean isDue(int lane) {
      return members.contains(this)
          && (!holdsLanesAlone()
              || members.get(members.size() - 1 - lane % members.size()) == this);
    }

    private boolean isFree(int lane) {
      return !holdsLanesAlone() || members.stream().noneMatch(one -> one.assigned.contains(lane));
    }

    private void revoke(Set<Integer> leaving) {
      if (!leaving.isEmpty()) {
        listener.revoking(leaving);
        ledger.note(machine, "gives up lanes " + leaving);
        commit();
        leaving.forEach(this::giveUp);
        assigned.removeAll(leaving);
      }
    }

    void giveUp(int lane) {
      for (Kept kept : lanes.get(lane)) {
        if (kept.holder == this) {
          kept.holder = null;
          kept.acknowledged = false;
        }
      }
    }

    private void commit() {
      machine.throwIfCrashed();
      for (Copy copy : accepted) {
        Kept kept = find(machine, copy);
        if (kept != null) {
          kept.acknowledged = true;
        }
      }
      accepted.clear();
      for (List<Kept> lane : lanes) {
        int prefix = (int) lane.stream().takeWhile(kept -> kept.acknowledged).count();
        lane.subList(0, kind == Kind.POSITIONS ? prefix : lane.size())
            .removeIf(kept -> kept.acknowledged);
      }
    }

    @Override
    public boolean accept(Delivery delivery) {
      machine.throwIfCrashed();
      Copy copy = ((Delivered) delivery).copy;
      ledger.note(machine, "acknowledges " + copy);
      ledger.acknowledged(copy.sent());
      accepted.add(copy);
      return holds(machine, copy);
    }

    @Override
    public int laneCount() {
      return LANES;
    }

    @Override
    public boolean holdsLanesAlone() {
      return kind != Kind.TURNS;
    }

    @Override
    public void close() {
      machine.throwIfCrashed();
      revoke(new TreeSet<>(assigned));
      members.remove(this);
    }
  }
}
