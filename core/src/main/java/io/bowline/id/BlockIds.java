// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.engine.Threads;
import io.bowline.machine.Machine;
import io.bowline.retry.SteadyClock;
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
 * MessageIds ids = BlockIds.of(blocks).prefix("orders-").open();    // orders-1001, orders-1002 …
 * }</pre>
 *
 * <p>The numbers of one object increase. Numbers left over when a process ends are lost, so there
 * are gaps, and the numbers of several processes are interleaved. If the counter of the store goes
 * back, an object that used it before notices this, and generates no more ids until a new one is
 * opened.
 */
public final class BlockIds implements MessageIds {
  private static final Logger log = LoggerFactory.getLogger(BlockIds.class);
  private static final AtomicReferenceFieldUpdater<BlockIds, Block> CURRENT =
      AtomicReferenceFieldUpdater.newUpdater(BlockIds.class, Block.class, "current");

  /** The pause after a failure of the store: 100 ms. */
  private static final long BREATH = TimeUnit.MILLISECONDS.toNanos(100);

  private final IdBlocks store;
  private final String prefix;
  private final int blockSize;
  private final Duration maxWait;
  private final ExecutorService fetcher =
      Machine.REAL.pool(
          1, Threads.daemons("bowline-id-blocks"), new ThreadPoolExecutor.DiscardPolicy());
  private volatile Block current = new Block(1, 0);
  private volatile boolean failing;

  /** A block of reserved numbers, and the reservation of the block that follows it. */
  private static final class Block {
    final AtomicLong next;
    final long end;
    final long half;
    final AtomicReference<@Nullable Fetch> following = new AtomicReference<>();

    Block(long first, int count) {
      next = new AtomicLong(first);
      end = first + count;
      half = first + count / 2;
    }
  }

  /** A reservation, in progress or completed. */
  private static final class Fetch extends CompletableFuture<Block> {
    private volatile boolean forGood;
    private volatile long failedAt;

    void failed(Throwable failure, boolean lasting) {
      forGood = lasting;
      failedAt = System.nanoTime();
      completeExceptionally(failure);
    }

    boolean mayBeRepeated() {
      return isCompletedExceptionally() && !forGood && System.nanoTime() - failedAt > BREATH;
    }
  }

  BlockIds(BlockIdsBuilder settings) {
    store = settings.store;
    prefix = settings.prefix;
    blockSize = settings.blockSize;
    maxWait = settings.maxWait;
  }

  /** Configures ids with numbers of this store. */
  public static BlockIdsBuilder of(IdBlocks store) {
    return new BlockIdsBuilder(store);
  }

  BlockIds begin() {
    current = following(current, maxWait);
    return this;
  }

  @Override
  public String next() {
    return next(maxWait);
  }

  @Override
  public String next(Duration longest) {
    Block block = current;
    long number = block.next.getAndIncrement();
    if (number >= block.end) {
      number = drawPatiently(longest.compareTo(maxWait) < 0 ? longest : maxWait);
    } else if (number >= block.half) {
      fetching(block).isDone();
    }
    return prefix + number;
  }

  private long drawPatiently(Duration longest) {
    long began = System.nanoTime();
    while (true) {
      Block used = current;
      long number = used.next.getAndIncrement();
      if (number < used.end) {
        return number;
      }
      Duration left = longest.minusNanos(System.nanoTime() - began);
      CURRENT.compareAndSet(this, used, following(used, left));
    }
  }

  /** The reservation of the next block; started if that has not happened yet, or failed before. */
  private Fetch fetching(Block block) {
    Fetch known = block.following.get();
    if (known != null && !known.mayBeRepeated()) {
      return known;
    }
    Fetch begun = new Fetch();
    Fetch other = block.following.compareAndExchange(known, begun);
    if (other != known && other != null) {
      return other;
    }
    try {
      fetcher.execute(() -> fetch(block, begun));
    } catch (RuntimeException | Error noThread) {
      begun.failed(noThread, false);
    }
    return begun;
  }

  private void fetch(Block after, Fetch fetch) {
    try {
      IdBlock reserved = store.reserve(blockSize);
      if (reserved.first() < after.end) {
        fetch.failed(wentBack(reserved, after), true);
        return;
      }
      failing = false;
      fetch.complete(new Block(reserved.first(), reserved.count()));
    } catch (RuntimeException | Error failure) {
      if (!failing) {
        failing = true;
        log.warn("Reserving {} numbers for ids failed; retrying", blockSize, failure);
      }
      fetch.failed(failure, false);
    }
  }

  private static IllegalStateException wentBack(IdBlock reserved, Block after) {
    IllegalStateException back =
        new IllegalStateException(
            "the counter went back: it returned "
                + reserved.first()
                + " after "
                + (after.end - 1)
                + ", so other processes may get duplicates too. Stop all processes that use it, set"
                + " it above all used numbers, and restart them");
    log.error("No more ids are generated: {}", back.getMessage());
    return back;
  }

  private Block following(Block block, Duration longest) {
    try {
      return fetching(block).get(SteadyClock.nanos(longest), TimeUnit.NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw unavailable("the thread was interrupted while it waited", interrupted);
    } catch (TimeoutException slow) {
      throw unavailable(
          "the store did not answer in time: check the store, or reserve larger blocks", slow);
    } catch (ExecutionException failed) {
      Throwable cause = failed.getCause() == null ? failed : failed.getCause();
      throw unavailable(cause.getMessage(), cause);
    }
  }

  private IdsUnavailable unavailable(@Nullable String why, Throwable cause) {
    return new IdsUnavailable(
        "Generating an id: the block is used up, and the next "
            + blockSize
            + " numbers are not"
            + " reserved: "
            + why,
        cause);
  }
}
