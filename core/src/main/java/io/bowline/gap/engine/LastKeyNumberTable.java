// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

/**
 * The last number of each key, with its number in the lane. An entry has 16 bytes: a hash of the
 * key with 64 bits, and the numbers. Eight entries form a bucket of one array, so a lookup needs
 * one or two memory accesses and allocates nothing. Bounded: a full bucket drops its least recently
 * used key. Pure.
 */
final class LastKeyNumberTable {
  /** The maximum number of keys: 131,072, in 2 MiB. */
  static final int MAX_KEYS = 1 << 17;

  private static final int ENTRIES_PER_BUCKET = 8;
  private static final int LONGS_PER_ENTRY = 2;

  private long[] entries = new long[128 * ENTRIES_PER_BUCKET * LONGS_PER_ENTRY];

  /** The index of the entry found by the last {@link #findAndSelectEntry}. */
  private int foundIndex;

  /**
   * A hash of a key; never 0.
   *
   * @param salt separates the keys of one chain from all others
   */
  static long hash(String key, long salt) {
    long hash = mixBits(salt);
    for (int i = 0; i < key.length(); i++) {
      hash = (hash ^ key.charAt(i)) * 0x9FB21C651E98DF25L;
      hash ^= hash >>> 32;
    }
    hash = mixBits(hash);
    return hash == 0 ? 1 : hash;
  }

  private static long mixBits(long hash) {
    long mixed = (hash ^ (hash >>> 32)) * 0xD6E8FEB86659FD93L;
    return mixed ^ (mixed >>> 32);
  }

  /**
   * Looks up a key by its hash. If it is found, its entry is selected for the methods that read and
   * update its numbers.
   */
  boolean findAndSelectEntry(long hash) {
    int bucket = bucketOffset(hash);
    for (int at = bucket;
        at < bucket + ENTRIES_PER_BUCKET * LONGS_PER_ENTRY;
        at += LONGS_PER_ENTRY) {
      if (entries[at] == hash) {
        foundIndex = at > bucket ? swapWithPrevious(at) : at;
        return true;
      }
    }
    return false;
  }

  /** Swaps the entry with the previous one, so that used entries move to the front. */
  private int swapWithPrevious(int entryIndex) {
    int before = entryIndex - LONGS_PER_ENTRY;
    long hash = entries[before];
    long numbers = entries[before + 1];
    entries[before] = entries[entryIndex];
    entries[before + 1] = entries[entryIndex + 1];
    entries[entryIndex] = hash;
    entries[entryIndex + 1] = numbers;
    return before;
  }

  /** The key's last number, given a number that is less than two billion away. */
  long lastKeySequence(long nearbySequence) {
    return nearestWithLowBits((int) (entries[foundIndex + 1] >>> 32), nearbySequence);
  }

  /** The key's last number in the lane, given a number that is less than two billion away. */
  long lastLaneSequence(long nearbySequence) {
    return nearestWithLowBits((int) entries[foundIndex + 1], nearbySequence);
  }

  private static long nearestWithLowBits(int lowBits, long nearbySequence) {
    return nearbySequence - ((int) nearbySequence - lowBits);
  }

  void updateFoundEntry(long sequence, long laneSequence) {
    entries[foundIndex + 1] = (sequence << 32) | (laneSequence & 0xffff_ffffL);
  }

  /** Adds a key that was not found. */
  void add(long hash, long sequence, long laneSequence) {
    int bucket = bucketOffset(hash);
    while (entries[bucket + (ENTRIES_PER_BUCKET - 1) * LONGS_PER_ENTRY] != 0
        && entries.length < MAX_KEYS * LONGS_PER_ENTRY) {
      grow();
      bucket = bucketOffset(hash);
    }
    insertAtFront(bucket, hash, (sequence << 32) | (laneSequence & 0xffff_ffffL));
  }

  /** Inserts an entry at the front of a bucket; a full bucket drops its last entry. */
  private void insertAtFront(int bucket, long hash, long packedSequences) {
    for (int at = bucket + ENTRIES_PER_BUCKET * LONGS_PER_ENTRY - 1;
        at >= bucket + LONGS_PER_ENTRY;
        at--) {
      entries[at] = entries[at - LONGS_PER_ENTRY];
    }
    entries[bucket] = hash;
    entries[bucket + 1] = packedSequences;
  }

  private void grow() {
    long[] old = entries;
    entries = new long[old.length * 2];
    for (int bucket = 0; bucket < old.length; bucket += ENTRIES_PER_BUCKET * LONGS_PER_ENTRY) {
      for (int at = bucket + (ENTRIES_PER_BUCKET - 1) * LONGS_PER_ENTRY;
          at >= bucket;
          at -= LONGS_PER_ENTRY) {
        if (old[at] != 0) {
          insertAtFront(bucketOffset(old[at]), old[at], old[at + 1]);
        }
      }
    }
  }

  private int bucketOffset(long hash) {
    int buckets = entries.length / (ENTRIES_PER_BUCKET * LONGS_PER_ENTRY);
    return ((int) (hash >>> 40) & (buckets - 1)) * ENTRIES_PER_BUCKET * LONGS_PER_ENTRY;
  }
}
