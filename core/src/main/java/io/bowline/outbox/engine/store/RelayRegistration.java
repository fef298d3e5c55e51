// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import java.time.Duration;
import java.util.List;

/**
 * A relay as its outbox has recorded it, for operators. A relay that closes removes its record.
 *
 * @param id the name of the relay in its log lines
 * @param leaseLeft how long it counts as running without a renewal, by the clock of the database;
 *     negative once its lease has expired
 * @param lanes the lanes whose leases it holds, in ascending order
 */
public record RelayRegistration(String id, Duration leaseLeft, List<Integer> lanes) {
  public boolean isRunning() {
    return leaseLeft.compareTo(Duration.ZERO) > 0;
  }
}
