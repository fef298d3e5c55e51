// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.Seed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
final class LaneBalancingRuleTest {
  private static final int MAX_LANES = 64;
  private static final int MAX_ROUNDS = 100_000;

  private final Random random = new Random(Seed.value());

  @Test
  void aMemberKeepsItsShareOfTheEvenLanesAndOneOfTheRest() {
    assertEquals(List.of(), LaneBalancingRule.excessLanes(8, 1, List.of(0, 1, 2, 3, 4, 5, 6, 7)));
    assertEquals(List.of(0), LaneBalancingRule.excessLanes(8, 7, List.of(3, 7, 0)));
    assertEquals(List.of(6, 2), LaneBalancingRule.excessLanes(8, 3, List.of(7, 6, 0, 1, 2)));
    assertEquals(List.of(1), LaneBalancingRule.excessLanes(2, 5, List.of(0, 1)));
  }

  @Test
  void lanesComeToRestInSharesThatDifferByAtMostOne() {
    for (int lanes = 1; lanes <= MAX_LANES; lanes++) {
      Group group = new Group(lanes);
      for (int size = 1; size <= lanes + 2; size++) {
        group.resize(size, false);
        group.assertEven();
      }
      for (int change = 0; change < 5; change++) {
        group.resize(1 + random.nextInt(lanes + 2), false);
        group.assertEven();
      }
    }
  }

  @Test
  void lanesComeToRestBesideMembersOfTheReleasedVersions() {
    for (int lanes = 1; lanes <= MAX_LANES; lanes++) {
      Group group = new Group(lanes);
      for (int change = 0; change < 10; change++) {
        int size = 1 + random.nextInt(Math.min(lanes + 2, 12));
        group.resize(size, true);
        assertTrue(group.shares().getMax() <= (lanes + size - 1) / size, group::toString);
      }
    }
  }

  private static final class Member {
    final boolean released;

    /** Those that came since its last comparison are at the end. */
    final List<Integer> held = new ArrayList<>();

    Member(boolean released) {
      this.released = released;
    }
  }

  /** Queues with a single active consumer: the first of each line. */
  private final class Group {
    private final List<Deque<Member>> lines = new ArrayList<>();
    private final List<Member> members = new ArrayList<>();

    Group(int lanes) {
      for (int lane = 0; lane < lanes; lane++) {
        lines.add(new ArrayDeque<>());
      }
    }

    void resize(int size, boolean mixed) {
      while (members.size() > size) {
        Member gone = members.remove(random.nextInt(members.size()));
        lines.forEach(line -> line.remove(gone));
        gone.held.forEach(lane -> lines.get(lane).element().held.add(lane));
      }
      while (members.size() < size) {
        Member member = new Member(mixed && random.nextBoolean());
        members.add(member);
        lines.forEach(line -> line.add(member));
        if (members.size() == 1) {
          IntStream.range(0, lines.size()).forEach(member.held::add);
        }
      }
      for (int round = 0; compareAll(); round++) {
        assertTrue(round < MAX_ROUNDS, () -> "lanes keep moving: " + this);
      }
    }

    /** Returns whether a lane has moved. */
    private boolean compareAll() {
      boolean moved = false;
      Collections.shuffle(members, random);
      for (Member member : members) {
        for (Integer lane : excess(member)) {
          Deque<Member> line = lines.get(lane);
          line.add(line.remove());
          member.held.remove(/* element */ lane);
          line.element().held.add(lane);
          moved = true;
        }
        Collections.shuffle(member.held, random);
      }
      return moved;
    }

    private List<Integer> excess(Member member) {
      if (!member.released) {
        return LaneBalancingRule.excessLanes(lines.size(), members.size(), member.held);
      }
      List<Integer> held = new ArrayList<>(member.held);
      Collections.shuffle(held, random);
      int roundedUp = (lines.size() + members.size() - 1) / members.size();
      return held.subList(Math.min(roundedUp, held.size()), held.size());
    }

    IntSummaryStatistics shares() {
      return members.stream().mapToInt(member -> member.held.size()).summaryStatistics();
    }

    void assertEven() {
      assertTrue(shares().getMax() - shares().getMin() <= 1, this::toString);
    }

    @Override
    public String toString() {
      return members.stream().map(member -> member.held).toList().toString();
    }
  }
}
