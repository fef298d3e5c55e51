// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.testkit.Patience;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How the members of a group share lanes that do not divide evenly. */
final class RabbitScaleOutIT {
  /** Without a move for this long, each member has compared its share several times. */
  private static final long AT_REST = Duration.ofSeconds(3).toNanos();

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final List<Member> members = new ArrayList<>();
  private long movedAt;

  @AfterEach
  void close() {
    members.forEach(member -> member.subscription.close());
    env.close();
  }

  @Test
  void noMemberIsIdleWhileAnotherHasTwoLanes() {
    env.ensure(4);
    awaitShares(4, List.of(2, 2));
    awaitShares(4, List.of(1, 1, 2));
  }

  @Test
  @Tag("long")
  void sharesDifferByAtMostOneWhileMembersJoinAndLeave() {
    env.ensure(8);
    awaitShares(8, List.of(2, 2, 2, 2));
    awaitShares(8, List.of(1, 1, 1, 1, 1, 1, 2));
    awaitShares(8, List.of(0, 1, 1, 1, 1, 1, 1, 1, 1));
    awaitShares(8, List.of(1, 1, 2, 2, 2));
    awaitShares(8, List.of(2, 3, 3));
  }

  /**
   * Starts members or closes the oldest, and keeps all lanes busy until they rest in these shares.
   */
  private void awaitShares(int lanes, List<Integer> expected) {
    while (members.size() < expected.size()) {
      members.add(new Member());
    }
    while (members.size() > expected.size()) {
      members.removeFirst().subscription.close();
    }
    Patience.until(
        "the lanes rest in shares of " + expected,
        () -> {
          for (int lane = 0; lane < lanes; lane++) {
            env.confirmed(env.message(lane, "job"));
          }
          members.forEach(Member::work);
          return shares().equals(expected) && System.nanoTime() - movedAt > AT_REST;
        },
        this::shares);
  }

  private List<Integer> shares() {
    return members.stream().map(member -> member.lanes.size()).sorted().toList();
  }

  private final class Member implements LaneListener {
    final Set<Integer> lanes = new HashSet<>();
    final Subscription subscription = env.subscribe(this);

    void work() {
      for (Delivery delivery : subscription.poll(100, Duration.ZERO)) {
        subscription.accept(delivery);
      }
    }

    @Override
    public void assigned(Set<Integer> more) {
      lanes.addAll(more);
      movedAt = System.nanoTime();
    }

    @Override
    public void revoking(Set<Integer> fewer) {
      lanes.removeAll(fewer);
    }

    @Override
    public void lost(Set<Integer> fewer) {
      lanes.removeAll(fewer);
    }
  }
}
