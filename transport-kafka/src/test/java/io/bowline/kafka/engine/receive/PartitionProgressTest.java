// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Seed.class)
final class PartitionProgressTest {
  private final PartitionProgress progress = new PartitionProgress(1);

  @Test
  void nothingIsCommittableBeforeSomethingSucceeded() {
    assertEquals(OptionalLong.empty(), progress.committableOffset());
    progress.markHandedOut(5, 1);
    assertEquals(OptionalLong.empty(), progress.committableOffset());
  }

  @Test
  void theOldestOpenOffsetPinsTheCommit() {
    progress.markHandedOut(5, 1);
    progress.markHandedOut(6, 1);
    progress.markHandedOut(7, 1);
    assertTrue(progress.markAccepted(1, 6));
    assertEquals(OptionalLong.empty(), progress.committableOffset());
    assertTrue(progress.markAccepted(1, 5));
    assertEquals(OptionalLong.of(7), progress.committableOffset());
  }

  @Test
  void holesAreSteppedOver() {
    progress.markHandedOut(5, 1);
    progress.markHandedOut(9, 1);
    progress.markAccepted(1, 5);
    assertEquals(OptionalLong.of(9), progress.committableOffset());
    progress.markAccepted(1, 9);
    progress.advancePosition(14);
    assertEquals(OptionalLong.of(14), progress.committableOffset());
  }

  @Test
  void aCommittedOffsetIsNotCommittableAgain() {
    progress.markHandedOut(5, 1);
    progress.markAccepted(1, 5);
    progress.markCommitted(6);
    assertEquals(OptionalLong.empty(), progress.committableOffset());
  }

  @Test
  void anotherAssignmentsDeliveryDoesNotCount() {
    progress.markHandedOut(5, 1);
    assertFalse(progress.markAccepted(0, 5));
    assertEquals(OptionalLong.empty(), progress.committableOffset());
    assertTrue(progress.isUnsettled(1, 5));
    assertFalse(progress.isUnsettled(0, 5));
    assertFalse(progress.isUnsettled(1, 6));
  }

  @Test
  void aDeliverySucceedsOnce() {
    progress.markHandedOut(5, 1);
    assertTrue(progress.markAccepted(1, 5));
    assertFalse(progress.markAccepted(1, 5));
  }

  @Test
  void theCommitNeverFalls() {
    progress.markHandedOut(5, 1);
    progress.markAccepted(1, 5);
    progress.markCommitted(6);
    progress.markHandedOut(3, 1);
    assertEquals(OptionalLong.empty(), progress.committableOffset());
  }

  @Test
  void theSpanCountsFromTheOldestOpenOffset() {
    assertEquals(0, progress.offsetSpan());
    progress.markHandedOut(5, 1);
    progress.markHandedOut(20, 1);
    progress.markAccepted(1, 20);
    assertEquals(16, progress.offsetSpan());
    progress.markAccepted(1, 5);
    assertEquals(0, progress.offsetSpan());
  }

  @Test
  void openOffsetsKeepTheirLastAttempt() {
    progress.markHandedOut(5, 1);
    progress.markHandedOut(6, 1);
    progress.markHandedOut(5, 2);
    progress.markAccepted(1, 6);
    assertEquals(Map.of(5L, 2), progress.unsettledAttemptsByOffset());
  }

  @Test
  void nothingUnprocessedIsEverBelowACommit() {
    long seed = Seed.value();
    Random random = new Random(seed);
    for (int run = 0; run < 300; run++) {
      new Model(random, "seed " + seed + " run " + run).play();
    }
  }

  /** A partition with holes, read by one assignment after another, each from the commit on. */
  private static final class Model {
    private final Random random;
    private final String name;
    private final List<Long> records = new ArrayList<>();
    private final TreeSet<Long> unprocessed;
    private final List<Long> open = new ArrayList<>();
    private PartitionProgress progress = new PartitionProgress(1);
    private long committed;
    private int next;

    Model(Random random, String name) {
      this.random = random;
      this.name = name;
      long offset = random.nextInt(3);
      for (int i = 0; i < 60; i++) {
        records.add(offset);
        offset += 1 + Math.max(0, random.nextInt(8) - 4);
      }
      unprocessed = new TreeSet<>(records);
    }

    void play() {
      for (int step = 0; step < 400; step++) {
        step();
        progress.committableOffset().ifPresent(this::check);
      }
      while (next < records.size()) {
        handOut();
      }
      List.copyOf(open).forEach(this::succeed);
      commit();
      assertEquals(records.getLast() + 1, committed, name);
      assertEquals(0, unprocessed.size(), name);
    }

    private void step() {
      switch (random.nextInt(12)) {
        case 0, 1, 2, 3 -> handOut();
        case 4, 5, 6, 7 -> {
          if (!open.isEmpty()) {
            succeed(open.get(random.nextInt(open.size())));
          }
        }
        case 8 -> open.stream().findAny().ifPresent(offset -> progress.markHandedOut(offset, 2));
        case 9, 10 -> commit();
        default -> {
          if (random.nextInt(10) == 0) {
            assignAnew();
          }
        }
      }
    }

    private void handOut() {
      if (next < records.size()) {
        long offset = records.get(next++);
        progress.markHandedOut(offset, 1);
        open.add(offset);
      }
    }

    private void succeed(Long offset) {
      assertTrue(progress.markAccepted(progress.assignmentGeneration(), offset), name);
      open.remove(offset);
      unprocessed.remove(offset);
    }

    private void commit() {
      OptionalLong offset = progress.committableOffset();
      if (offset.isPresent()) {
        assertTrue(offset.getAsLong() > committed, () -> name + ": fell to " + offset);
        committed = offset.getAsLong();
        progress.markCommitted(committed);
      }
    }

    private void check(long offset) {
      Long lowest = unprocessed.isEmpty() ? Long.MAX_VALUE : unprocessed.first();
      assertTrue(offset <= lowest, () -> name + ": " + offset + " would skip " + lowest);
    }

    private void assignAnew() {
      PartitionProgress old = progress;
      progress = new PartitionProgress(old.assignmentGeneration() + 1);
      open.forEach(
          offset -> assertFalse(progress.markAccepted(old.assignmentGeneration(), offset), name));
      open.clear();
      next = 0;
      while (next < records.size() && records.get(next) < committed) {
        next++;
      }
      List<Long> again = records.subList(next, records.size());
      // Whatever is read again was, for this model, not processed.
      unprocessed.addAll(again);
    }
  }
}
