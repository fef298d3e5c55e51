// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.id.BlockIdsBuilder;
import io.bowline.id.IdBlock;
import io.bowline.id.IdBlocks;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests for implementations of {@link IdBlocks}. Each test uses its own counter.
 *
 * <pre>{@code
 * final class MyIdBlocksIT extends IdBlocksConformance {
 *   @Override
 *   protected IdBlocks open(String counter) {
 *     return new MyIdBlocks(database, counter);
 *   }
 * }
 * }</pre>
 */
public abstract class IdBlocksConformance {
  private static final int THREADS = 8;
  private static final int BLOCKS_PER_THREAD = 50;

  private final String counterName = "counter-" + UUID.randomUUID();

  /** Lets a subclass run these tests against its store of id blocks. */
  protected IdBlocksConformance() {}

  /**
   * Opens a store. Each call returns a new one on the same data, as for a process that restarts
   * after a crash. The subclass closes them.
   *
   * @param counterName the name of the counter, new to the store
   */
  protected abstract IdBlocks open(String counterName);

  private IdBlocks openStore() {
    return open(counterName);
  }

  private static IdBlock reserveAtMost(IdBlocks store, int maxIds) {
    IdBlock block = store.reserve(maxIds);
    assertTrue(block.count() <= maxIds, () -> "asked for " + maxIds + ": " + block);
    return block;
  }

  private static void assertDisjoint(List<IdBlock> blocks) {
    List<IdBlock> sorted = new ArrayList<>(blocks);
    sorted.sort(Comparator.comparingLong(IdBlock::first));
    for (int i = 1; i < sorted.size(); i++) {
      IdBlock before = sorted.get(i - 1);
      IdBlock after = sorted.get(i);
      assertTrue(
          before.first() + before.count() <= after.first(), () -> before + " overlaps " + after);
    }
  }

  @Test
  final void blocksOfOneProcessRise() {
    IdBlocks store = openStore();
    long end = 1;
    for (int i = 0; i < 10; i++) {
      IdBlock block = reserveAtMost(store, 10);
      assertTrue(block.first() >= end, "begins below " + end + ": " + block);
      end = block.first() + block.count();
    }
  }

  @Test
  final void processesReserveDifferentNumbers() {
    IdBlocks one = openStore();
    IdBlocks two = openStore();
    List<IdBlock> all = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      all.add(reserveAtMost(one, 10));
      all.add(reserveAtMost(two, 10));
    }
    assertDisjoint(all);
  }

  @Test
  final void theNextProcessGoesOnAboveTheLast() {
    List<IdBlock> all = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      IdBlock block = reserveAtMost(openStore(), 100);
      all.forEach(before -> assertTrue(before.first() < block.first(), before + ", " + block));
      all.add(block);
    }
    assertDisjoint(all);
  }

  @Test
  final void blocksOfSeveralSizesLieApart() {
    IdBlocks one = openStore();
    IdBlocks two = openStore();
    List<IdBlock> all = new ArrayList<>();
    for (int size : new int[] {1, 1_000, 7, 2, 999, 1, 1, 5_000, 3}) {
      all.add(reserveAtMost(one, size));
      all.add(reserveAtMost(two, size));
      all.add(reserveAtMost(two, 10));
    }
    assertDisjoint(all);
  }

  @Test
  final void theLargestBlockCanBeAskedFor() {
    IdBlocks store = openStore();
    List<IdBlock> all = new ArrayList<>();
    all.add(reserveAtMost(store, BlockIdsBuilder.MAX_BLOCK_SIZE));
    all.add(reserveAtMost(openStore(), BlockIdsBuilder.MAX_BLOCK_SIZE));
    all.add(reserveAtMost(store, 1));
    assertDisjoint(all);
  }

  @Test
  final void threadsAndProcessesAtOnceReserveDifferentNumbers() throws Exception {
    List<IdBlocks> stores = List.of(openStore(), openStore());
    List<IdBlock> all =
        ConcurrentTaskRunner.callAllAndFlatten(
            THREADS, thread -> reserveManyBlocks(stores.get(thread % 2)));
    assertEquals(THREADS * BLOCKS_PER_THREAD, all.size());
    assertDisjoint(all);
  }

  private static List<IdBlock> reserveManyBlocks(IdBlocks store) {
    List<IdBlock> blocks = new ArrayList<>();
    for (int i = 0; i < BLOCKS_PER_THREAD; i++) {
      blocks.add(reserveAtMost(store, 1 + i % 3));
    }
    return blocks;
  }
}
