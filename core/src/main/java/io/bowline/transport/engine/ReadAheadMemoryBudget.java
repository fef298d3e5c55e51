// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.MemoryBudget;
import io.bowline.transport.BrokerEvents;

/** The part of a connection's {@link MemoryBudget} for what subscriptions read ahead of polls. */
public final class ReadAheadMemoryBudget {
  /** The most bytes that one subscription may read ahead: 32 MiB. */
  public static final long MAX_BYTES_PER_SUBSCRIPTION = 32L << 20;

  private static final int HEAP_DIVISOR = 16;

  private final MemoryBudget budget;

  /** Uses the memory budget of the connection whose transport reports to this listener. */
  public ReadAheadMemoryBudget(BrokerEvents events) {
    budget = events instanceof BrokerState state ? state.memory() : new MemoryBudget();
  }

  public MemoryBudget.MemoryQuota newSubscriptionQuota() {
    return budget.newCacheQuota(MAX_BYTES_PER_SUBSCRIPTION, HEAP_DIVISOR);
  }
}
