// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.memory;

import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.engine.CheckReturnValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Stores in memory which messages were processed, for tests. Consumers of this JVM can share it. It
 * never deletes anything by itself. Thread-safe.
 */
public final class InMemoryDedupeStore implements DedupeStore {
  /** The maximum number of claimed and processed messages: 100,000. */
  public static final int MOST = 100_000;

  /** The default lease: 1 min. */
  public static final Duration DEFAULT_LEASE = Duration.ofMinutes(1);

  private static final Duration REPORTED_RETENTION = Duration.ofDays(365);

  private final Map<DedupeKey, DedupeRow> rows;
  private final Duration lease;

  /**
   * A claimed or processed message.
   *
   * @param leaseEndNanos the end of the lease, by {@link System#nanoTime}
   */
  private record DedupeRow(String claimToken, boolean done, long leaseEndNanos) {
    boolean isExpiredClaim() {
      return !done && leaseEndNanos - System.nanoTime() <= 0;
    }
  }

  /** Creates an empty store. */
  public InMemoryDedupeStore() {
    this(new HashMap<>(), DEFAULT_LEASE);
  }

  private InMemoryDedupeStore(Map<DedupeKey, DedupeRow> rows, Duration lease) {
    this.rows = rows;
    this.lease = lease;
  }

  /** A store that shares this data, with another lease. */
  @CheckReturnValue
  public InMemoryDedupeStore lease(Duration leaseDuration) {
    return new InMemoryDedupeStore(rows, leaseDuration);
  }

  @Override
  public Duration lease() {
    return lease;
  }

  @Override
  public Duration remembers() {
    return REPORTED_RETENTION;
  }

  @Override
  public String memory() {
    return "the store in memory";
  }

  private DedupeRow newClaimRow(String token) {
    return new DedupeRow(token, false, System.nanoTime() + lease.toNanos());
  }

  /**
   * Reserves a message for its handler, unless it is reserved or processed already.
   *
   * @throws IllegalStateException if more than {@link #MOST} messages would be stored
   */
  @Override
  public Answer claim(DedupeKey message) {
    synchronized (rows) {
      DedupeRow row = rows.get(message);
      if (row != null && !row.isExpiredClaim()) {
        return row.done
            ? new Answer.Done()
            : new Answer.Busy(Duration.ofNanos(Math.max(0, row.leaseEndNanos - System.nanoTime())));
      }
      if (rows.size() >= MOST) {
        throw new IllegalStateException(
            "%,d messages are kept in memory, and no more can be".formatted(MOST));
      }
      String token = UUID.randomUUID().toString();
      rows.put(message, newClaimRow(token));
      return new Answer.Mine(new Claim(message, token));
    }
  }

  private static boolean belongsToClaim(@Nullable DedupeRow row, Claim claim) {
    return row != null && row.claimToken.equals(claim.token());
  }

  @Override
  public void extend(List<Claim> claims) {
    synchronized (rows) {
      for (Claim claim : claims) {
        DedupeRow row = rows.get(claim.message());
        if (row != null && belongsToClaim(row, claim) && !row.done) {
          rows.put(claim.message(), newClaimRow(claim.token()));
        }
      }
    }
  }

  @Override
  public boolean done(Claim claim) {
    synchronized (rows) {
      DedupeRow row = rows.get(claim.message());
      boolean ours = belongsToClaim(row, claim);
      if (ours || row == null) {
        rows.put(claim.message(), new DedupeRow(claim.token(), true, 0));
      }
      return ours;
    }
  }

  @Override
  public void release(Claim claim) {
    synchronized (rows) {
      DedupeRow row = rows.get(claim.message());
      if (row != null && belongsToClaim(row, claim) && !row.done) {
        rows.remove(claim.message());
      }
    }
  }

  /** Deletes a message, as a store that loses data. */
  public void forget(DedupeKey message) {
    synchronized (rows) {
      rows.remove(message);
    }
  }
}
