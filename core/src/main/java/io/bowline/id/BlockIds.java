// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.machine.SteadyClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Generates ids that are consecutive numbers with a prefix, from blocks that a store reserves. When
 * half of a block is used, the next one is reserved in the background, so that callers wait for the
 * store only if they use up blocks faster than that. Lock-free and thread-safe.
 *
 * <pre>{@code
 * MessageIds ids = BlockIds.of(blocks).prefix("shop-").open();    // shop-1001, shop-1002 …
 * }</pre>
 *
 * <p>Different counters give the same numbers. Senders of a topic that do not share a counter
 * therefore need different prefixes, or an inbox skips their messages as duplicates.
 *
 * <p>The numbers of one object increase. Numbers left over when a process ends are lost, so there
 * are gaps, and the numbers of several processes are interleaved. If the counter of the store goes
 * back, an object that used it before notices this, and generates no more ids until a new one is
 * opened.
 */
public final class BlockIds implements MessageIds {
  private static final Logger log = LoggerFactory.getLogger(BlockIds.class);
  private static final AtomicReferenceFieldUpdater<BlockIds, Block> CURRENT_BLOCK_UPDATER =
      AtomicReferenceFieldUpdater.newUpdater(BlockIds.class, Block.class, "current");

  /** The pause after a failure of the store: 100 ms. */
  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final IdBlocks store;
  private final String prefix;
  private final int blockSize;
  private final Duration maxWait;
  private final ExecutorService reservationExecutor =
      Machine.REAL.pool(
          1, Threads.daemonFactory("bowline-id-blocks"), new ThreadPoolExecutor.DiscardPolicy());
  private volatile Block current = new Block(1, 0);
  private volatile boolean storeIsFailing;

  /** A block of reserved numbers, and the reservation of the block that follows it. */
  private static final class Block {
    final AtomicLong nextNumber;
    final long endExclusive;
    final long prefetchAtNumber;
    final AtomicReference<@Nullable BlockReservation> nextBlockReservation =
        new AtomicReference<>();

    Block(long first, int count) {
      nextNumber = new AtomicLong(first);
      endExclusive = first + count;
      prefetchAtNumber = first + count / 2;
    }
  }

  /** The reservation of a block of numbers in the store, in progress or completed. */
  private static final class BlockReservation extends CompletableFuture<Block> {
    private volatile boolean failedPermanently;
    private volatile long failedAtNanos;

    void recordFailure(Throwable failure, boolean isPermanent) {
      failedPermanently = isPermanent;
      failedAtNanos = System.nanoTime();
      completeExceptionally(failure);
    }

    boolean mayBeRepeated() {
      return isCompletedExceptionally()
          && !failedPermanently
          && System.nanoTime() - failedAtNanos > RETRY_DELAY_NANOS;
    }
  }

  BlockIds(BlockIdsBuilder settings) {
    store = settings.store;
    prefix = IdPrefixes.requireSet(settings.prefix, "Block ids", "all senders share this counter");
    blockSize = settings.blockSize;
    maxWait = settings.maxWait;
  }

  /** Configures ids with numbers of this store. */
  public static BlockIdsBuilder of(IdBlocks store) {
    return new BlockIdsBuilder(store);
  }

  BlockIds reserveFirstBlock() {
    current = awaitNextBlock(current, maxWait);
    return this;
  }

  @Override
  public String next() {
    return next(maxWait);
  }

  @Override
  public String next(Duration timeout) {
    Block block = current;
    long number = block.nextNumber.getAndIncrement();
    if (number >= block.endExclusive) {
      number = awaitNextNumber(timeout.compareTo(maxWait) < 0 ? timeout : maxWait);
    } else if (number >= block.prefetchAtNumber) {
      getOrStartNextReservation(block).isDone();
    }
    return prefix + number;
  }

  private long awaitNextNumber(Duration timeout) {
    long began = System.nanoTime();
    while (true) {
      Block used = current;
      long number = used.nextNumber.getAndIncrement();
      if (number < used.endExclusive) {
        return number;
      }
      Duration left = timeout.minusNanos(System.nanoTime() - began);
      CURRENT_BLOCK_UPDATER.compareAndSet(this, used, awaitNextBlock(used, left));
    }
  }

  /** The reservation of the next block; started if that has not happened yet, or failed before. */
  private BlockReservation getOrStartNextReservation(Block block) {
    BlockReservation known = block.nextBlockReservation.get();
    if (known != null && !known.mayBeRepeated()) {
      return known;
    }
    BlockReservation begun = new BlockReservation();
    BlockReservation other = block.nextBlockReservation.compareAndExchange(known, begun);
    if (other != known && other != null) {
      return other;
    }
    try {
      reservationExecutor.execute(() -> reserveBlock(block, begun));
    } catch (RuntimeException | Error noThread) {
      begun.recordFailure(noThread, false);
    }
    return begun;
  }

  private void reserveBlock(Block previousBlock, BlockReservation fetch) {
    try {
      IdBlock reserved = store.reserve(blockSize);
      if (reserved.first() < previousBlock.endExclusive) {
        fetch.recordFailure(counterWentBackError(reserved, previousBlock), true);
        return;
      }
      storeIsFailing = false;
      fetch.complete(new Block(reserved.first(), reserved.count()));
    } catch (RuntimeException | Error failure) {
      if (!storeIsFailing) {
        storeIsFailing = true;
        log.warn("Reserving {} numbers for ids failed; retrying", blockSize, failure);
      }
      fetch.recordFailure(failure, false);
    }
  }

  private static IllegalStateException counterWentBackError(IdBlock reserved, Block previousBlock) {
    IllegalStateException back =
        new IllegalStateException(
            "the counter went back: it returned "
                + reserved.first()
                + " after "
                + (previousBlock.endExclusive - 1)
                + ", so other processes may get duplicates too. Stop all processes that use it, set"
                + " it above all used numbers, and restart them");
    log.error("No more ids are generated: {}", back.getMessage());
    return back;
  }

  private Block awaitNextBlock(Block block, Duration timeout) {
    try {
      return getOrStartNextReservation(block).get(SteadyClock.nanos(timeout), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw idsUnavailableError("the thread was interrupted while it waited", interrupted);
    } catch (TimeoutException slow) {
      throw idsUnavailableError(
          "the store did not answer in time: check the store, or reserve larger blocks. If ids are"
              + " drawn inside transactions, those may hold all connections: give the store a pool"
              + " of its own",
          slow);
    } catch (ExecutionException failed) {
      Throwable cause = failed.getCause() == null ? failed : failed.getCause();
      throw idsUnavailableError(cause.getMessage(), cause);
    }
  }

  private IdsUnavailable idsUnavailableError(@Nullable String why, Throwable cause) {
    return new IdsUnavailable(
        "Generating an id: the block is used up, and the next "
            + blockSize
            + " numbers are not"
            + " reserved: "
            + why,
        cause);
  }
}
