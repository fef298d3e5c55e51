// SPDX-License-Identifier: Apache-2.0
package io.bowline.audit;

/** Which failures a confirmed message survives, according to the broker's settings. */
public enum Durability {
  /**
   * A message survives a crash of the broker's process, but not a power failure of its machine or
   * the loss of its disk.
   */
  LOCAL,
  /**
   * A message survives a power failure of the broker's machine, since it is on disk, but not the
   * loss of that disk.
   */
  LOCAL_SYNC,
  /**
   * A message survives the loss of any one machine, but not a power failure of all at the same
   * time.
   */
  REPLICATED,
  /** A message survives the loss of any one machine, and a power failure of all. */
  REPLICATED_SYNC,
  /** Unknown: the settings could not be read. */
  UNVERIFIED;

  private boolean isReplicated() {
    return this == REPLICATED || this == REPLICATED_SYNC;
  }

  private boolean isOnDisk() {
    return this == LOCAL_SYNC || this == REPLICATED_SYNC;
  }

  /**
   * Whether a message survives every failure that it survives with the other value; false if either
   * is unknown.
   */
  public boolean isAsGoodAs(Durability other) {
    return this != UNVERIFIED
        && other != UNVERIFIED
        && (isReplicated() || !other.isReplicated())
        && (isOnDisk() || !other.isOnDisk());
  }
}
