// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Offsets of one partition that were handed out and not accepted, each with its last attempt. They
 * are stored in a ring ordered by offset. An offset is usually found directly at its expected
 * index, so that a message costs neither a search nor an object. Pure; confined to one thread.
 */
final class UnacknowledgedOffsets {
  private static final int INITIAL_CAPACITY = 16;

  /** The most capacity that an empty ring keeps. */
  private static final int MAX_IDLE_CAPACITY = 4_096;

  /** The attempt number that marks an offset in the ring buffer as removed. */
  private static final int REMOVED_ENTRY_MARKER = 0;

  private long[] offsets = new long[INITIAL_CAPACITY];
  private int[] attempts = new int[INITIAL_CAPACITY];
  private int head;
  private int usedSlotCount;

  boolean isEmpty() {
    return usedSlotCount == 0; // the entry at the head is never a removed one
  }

  long lowestOffset() {
    return offsets[head];
  }

  /** Adds an offset with its attempt, counted from 1. */
  void put(long offset, int attempt) {
    int at = indexOf(offset);
    if (at < 0) {
      at = -at - 1;
      insert(at, offset);
    }
    attempts[toArrayIndex(at)] = attempt;
  }

  boolean contains(long offset) {
    int at = indexOf(offset);
    return at >= 0 && attempts[toArrayIndex(at)] != REMOVED_ENTRY_MARKER;
  }

  /** Removes an offset; false if it was not present. */
  boolean remove(long offset) {
    int at = indexOf(offset);
    if (at < 0 || attempts[toArrayIndex(at)] == REMOVED_ENTRY_MARKER) {
      return false;
    }
    attempts[toArrayIndex(at)] = REMOVED_ENTRY_MARKER;
    while (usedSlotCount > 0 && attempts[head] == REMOVED_ENTRY_MARKER) {
      head = toArrayIndex(1);
      usedSlotCount--;
    }
    if (usedSlotCount == 0 && offsets.length > MAX_IDLE_CAPACITY) {
      resize(INITIAL_CAPACITY);
    }
    return true;
  }

  Map<Long, Integer> attemptsByOffset() {
    Map<Long, Integer> all = new TreeMap<>();
    for (int i = 0; i < usedSlotCount; i++) {
      if (attempts[toArrayIndex(i)] != REMOVED_ENTRY_MARKER) {
        all.put(offsets[toArrayIndex(i)], attempts[toArrayIndex(i)]);
      }
    }
    return all;
  }

  /** Passes the offsets to an action in ascending order, until that returns false. */
  void forEachWhile(LongPredicate action) {
    for (int i = 0; i < usedSlotCount; i++) {
      int at = toArrayIndex(i);
      if (attempts[at] != REMOVED_ENTRY_MARKER && !action.test(offsets[at])) {
        return;
      }
    }
  }

  private int toArrayIndex(int indexFromHead) {
    return (head + indexFromHead) & (offsets.length - 1);
  }

  /** The index of an offset, or its insertion point as {@link Arrays} returns it. */
  private int indexOf(long offset) {
    if (usedSlotCount == 0) {
      return -1;
    }
    long guess = offset - offsets[head];
    if (guess >= 0 && guess < usedSlotCount && offsets[toArrayIndex((int) guess)] == offset) {
      return (int) guess;
    }
    if (offset > offsets[toArrayIndex(usedSlotCount - 1)]) {
      return -usedSlotCount - 1;
    }
    int low = 0;
    int high = usedSlotCount - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      long seen = offsets[toArrayIndex(middle)];
      if (seen == offset) {
        return middle;
      }
      if (seen < offset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  private void insert(int indexFromHead, long offset) {
    if (usedSlotCount == offsets.length) {
      resize(2 * usedSlotCount);
    }
    // Nothing is moved if offsets arrive in order.
    for (int i = usedSlotCount; i > indexFromHead; i--) {
      offsets[toArrayIndex(i)] = offsets[toArrayIndex(i - 1)];
      attempts[toArrayIndex(i)] = attempts[toArrayIndex(i - 1)];
    }
    offsets[toArrayIndex(indexFromHead)] = offset;
    usedSlotCount++;
  }

  private void resize(int size) {
    long[] oldOffsets = offsets;
    int[] oldAttempts = attempts;
    long[] largerOffsets = new long[size];
    int[] largerAttempts = new int[size];
    for (int i = 0; i < usedSlotCount; i++) {
      largerOffsets[i] = oldOffsets[toArrayIndex(i)];
      largerAttempts[i] = oldAttempts[toArrayIndex(i)];
    }
    offsets = largerOffsets;
    attempts = largerAttempts;
    head = 0;
  }
}
