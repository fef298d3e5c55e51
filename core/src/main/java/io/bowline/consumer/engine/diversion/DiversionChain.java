// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.diversion;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The features that can take a message away before its handler, such as shedding or the retry
 * store, in the order in which they are asked. Thread-safe.
 */
public final class DiversionChain {
  private final Diversion[] diversions;

  public DiversionChain(List<Diversion> all) {
    this.diversions = all.toArray(Diversion[]::new);
  }

  /** Offers the queue to each diversion, and returns whether one has taken it over. */
  public boolean tryDivert(KeyQueue queue, InFlightMessage front) {
    Diversion taker = findDiversionFor(front);
    if (taker != null) {
      taker.divert(queue, front);
    }
    return taker != null;
  }

  /**
   * Whether the message must not join a call. Diversions know nothing of a revoked lane, so its
   * messages are kept out too.
   */
  public boolean mustStayOutOfBatch(InFlightMessage message) {
    return findDiversionFor(message) != null || !message.lane.isOpen();
  }

  private @Nullable Diversion findDiversionFor(InFlightMessage message) {
    for (Diversion diversion : diversions) {
      if (diversion.shouldDivert(message)) {
        return diversion;
      }
    }
    return null;
  }
}
