// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * Offsets of one partition that were handed out and not accepted, each with its last attempt. They
 * are stored in a ring ordered by offset. An offset is usually found directly at its expected
 * index, so that a message costs neither a search nor an object. Pure; confined to one thread.
 */
final class OpenOffsets {
  private static final int SMALL = 16;

  /** The most capacity that an empty ring keeps. */
  private static final int KEPT = 4_096;

  /** Marks an entry that is no longer open. */
  private static final int NONE = 0;

  private long[] offsets = new long[SMALL];
  private int[] attempts = new int[SMALL];
  private int head;
  private int count;

  boolean isEmpty() {
    return count == 0; // the entry at the head is always open
  }

  long first() {
    return offsets[head];
  }

  /** Adds an offset with its attempt, counted from 1. */
  void put(long offset, int attempt) {
    int at = search(offset);
    if (at < 0) {
      at = -at - 1;
      insert(at, offset);
    }
    attempts[slot(at)] = attempt;
  }

  boolean contains(long offset) {
    int at = search(offset);
    return at >= 0 && attempts[slot(at)] != NONE;
  }

  /** Removes an offset; false if it was not present. */
  boolean remove(long offset) {
    int at = search(offset);
    if (at < 0 || attempts[slot(at)] == NONE) {
      return false;
    }
    attempts[slot(at)] = NONE;
    while (count > 0 && attempts[head] == NONE) {
      head = slot(1);
      count--;
    }
    if (count == 0 && offsets.length > KEPT) {
      resize(SMALL);
    }
    return true;
  }

  Map<Long, Integer> all() {
    Map<Long, Integer> all = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      if (attempts[slot(i)] != NONE) {
        all.put(offsets[slot(i)], attempts[slot(i)]);
      }
    }
    return all;
  }

  private int slot(int place) {
    return (head + place) & (offsets.length - 1);
  }

  /** The index of an offset, or its insertion point as {@link Arrays} returns it. */
  private int search(long offset) {
    if (count == 0) {
      return -1;
    }
    long guess = offset - offsets[head];
    if (guess >= 0 && guess < count && offsets[slot((int) guess)] == offset) {
      return (int) guess;
    }
    if (offset > offsets[slot(count - 1)]) {
      return -count - 1;
    }
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      long seen = offsets[slot(middle)];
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

  private void insert(int at, long offset) {
    if (count == offsets.length) {
      resize(2 * count);
    }
    for (int i = count; i > at; i--) { // moves nothing if offsets arrive in order
      offsets[slot(i)] = offsets[slot(i - 1)];
      attempts[slot(i)] = attempts[slot(i - 1)];
    }
    offsets[slot(at)] = offset;
    count++;
  }

  private void resize(int size) {
    long[] oldOffsets = offsets;
    int[] oldAttempts = attempts;
    long[] largerOffsets = new long[size];
    int[] largerAttempts = new int[size];
    for (int i = 0; i < count; i++) {
      largerOffsets[i] = oldOffsets[slot(i)];
      largerAttempts[i] = oldAttempts[slot(i)];
    }
    offsets = largerOffsets;
    attempts = largerAttempts;
    head = 0;
  }
}
