// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.leases;

import io.bowline.engine.OncePerMinute;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Why a relay lacks lanes that it should have. Changed by the thread of the leases; any thread may
 * read it.
 */
final class LeaseTrouble {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  /** After how many short takes in a row the store is asked. Relays also just compete for lanes. */
  private static final int SHORT_TAKES = 3;

  private final OutboxStore store;
  private final OncePerMinute warnings = new OncePerMinute();
  private int shortTakes;
  private volatile Optional<String> reason = Optional.empty();

  LeaseTrouble(OutboxStore store) {
    this.store = store;
  }

  /** The relay has asked for some free lanes, possibly none. */
  void recordTake(int taken, int wanted) {
    shortTakes = taken < wanted ? Math.min(shortTakes + 1, SHORT_TAKES) : 0;
    Optional<String> locked = shortTakes == SHORT_TAKES ? store.lockedLanes() : Optional.empty();
    reason = locked;
    if (locked.isPresent() && warnings.allows("locked")) {
      log.warn("{}. Logged at most once a minute", locked.get());
    }
  }

  Optional<String> reason() {
    return reason;
  }
}
