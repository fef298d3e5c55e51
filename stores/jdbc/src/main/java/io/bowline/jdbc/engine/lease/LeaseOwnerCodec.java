// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.lease;

import java.time.Duration;

/**
 * The owner of a lease as it is stored: with the length of the lease after a slash, such as {@code
 * 7f3a…/30000}. A lease that ends later than its length from now was taken while the database's
 * clock was ahead. A process that finds one shortens it to its length: a running owner renews it in
 * time, and that of a crashed one does not last for hours. Services of commit 8379868 store the
 * owner alone. Pure.
 */
public final class LeaseOwnerCodec {
  /**
   * {@link #isOwnedBy} for the column {@code owner}. Its parameters are the length of the {@link
   * #prefixOf prefix}, and the prefix.
   */
  public static final String IS_OWNED_BY_SQL = "substr(concat(owner, '/'), 1, ?) = ?";

  /** The width of the column that stores the owner. */
  private static final int MAX_STORED_CHARS = 64;

  private static final long UNKNOWN_LEASE_DURATION = Long.MAX_VALUE;

  private LeaseOwnerCodec() {}

  public static String formatWithLeaseDuration(String owner, Duration leaseDuration) {
    String whole = owner + "/" + leaseDuration.toMillis();
    return whole.length() <= MAX_STORED_CHARS ? whole : owner;
  }

  public static boolean isOwnedBy(String storedOwner, String owner) {
    return storedOwner.equals(owner) || storedOwner.startsWith(prefixOf(owner));
  }

  /** What precedes the length of a lease of this owner. */
  public static String prefixOf(String owner) {
    return owner + "/";
  }

  /**
   * The latest possible end of a lease: its stored end, but no later than its duration from now.
   */
  public static long latestEndMillis(String storedOwner, long storedEndMillis, long nowMillis) {
    long length = parseLeaseDurationMillis(storedOwner);
    return length == UNKNOWN_LEASE_DURATION
        ? storedEndMillis
        : Math.min(storedEndMillis, nowMillis + length);
  }

  private static long parseLeaseDurationMillis(String storedOwner) {
    int slash = storedOwner.lastIndexOf('/');
    try {
      return slash < 0 ? UNKNOWN_LEASE_DURATION : Long.parseLong(storedOwner.substring(slash + 1));
    } catch (NumberFormatException _) {
      return UNKNOWN_LEASE_DURATION;
    }
  }
}
