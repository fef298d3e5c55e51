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
public final class LeaseOwner {
  /** The width of the column that stores the owner. */
  private static final int MAX_STORED_CHARS = 64;

  private static final long UNKNOWN_LENGTH = Long.MAX_VALUE;

  private LeaseOwner() {}

  public static String formatWithLength(String owner, Duration length) {
    String whole = owner + "/" + length.toMillis();
    return whole.length() <= MAX_STORED_CHARS ? whole : owner;
  }

  public static boolean isOwnedBy(String stored, String owner) {
    return stored.equals(owner) || stored.startsWith(owner + "/");
  }

  /** The latest possible end of a lease with this stored end, in milliseconds as {@code now}. */
  public static long latestEndMillis(String stored, long end, long now) {
    long length = parseLengthMillis(stored);
    return length == UNKNOWN_LENGTH ? end : Math.min(end, now + length);
  }

  private static long parseLengthMillis(String stored) {
    int slash = stored.lastIndexOf('/');
    try {
      return slash < 0 ? UNKNOWN_LENGTH : Long.parseLong(stored.substring(slash + 1));
    } catch (NumberFormatException noLength) {
      return UNKNOWN_LENGTH;
    }
  }
}
