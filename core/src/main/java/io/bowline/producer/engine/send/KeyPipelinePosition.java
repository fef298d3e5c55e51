// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The position of a message among several messages of one key that are in flight together, and of
 * which none may be stored unless all earlier ones are. Their sender keeps those that are not
 * confirmed, and sends them again under the same numbers. Thread-safe.
 */
public final class KeyPipelinePosition {
  private final AtomicInteger firstFailedIndex;
  private final int index;

  private KeyPipelinePosition(AtomicInteger firstFailedIndex, int index) {
    this.firstFailedIndex = firstFailedIndex;
    this.index = index;
  }

  /** Creates the positions for this many messages of one key that are sent together, in order. */
  public static List<KeyPipelinePosition> createPositions(int length) {
    AtomicInteger firstFailed = new AtomicInteger(length);
    List<KeyPipelinePosition> places = new ArrayList<>(length);
    for (int index = 0; index < length; index++) {
      places.add(new KeyPipelinePosition(firstFailed, index));
    }
    return places;
  }

  /** This message will not be confirmed, so later ones must not be sent. */
  public void cancelLaterSends() {
    firstFailedIndex.accumulateAndGet(index, Math::min);
  }

  public boolean isCancelled() {
    return firstFailedIndex.get() < index;
  }
}
