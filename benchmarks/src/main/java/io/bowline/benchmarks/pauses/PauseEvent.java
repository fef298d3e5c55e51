// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.pauses;

import java.util.Locale;

/** What happens to the service during one row of the results, in the order of a run. */
enum PauseEvent {
  /** A baseline, which shows the delays that the machine itself causes. */
  NONE(0),
  ROLLING(Deployment.REPLICAS),
  SLOW_STOP(1),
  KILL(1),
  FREEZE(0),
  FREEZE_IN_CALL(0),
  SHORT_FREEZE(0),
  SLOW_CALL(0),
  /** The last one, since its retries outlast it. */
  BAD_ORDERS(0);

  final int newReplicas;

  PauseEvent(int newReplicas) {
    this.newReplicas = newReplicas;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Three events test the risks of shorter timers, and no timer affects a slow stop. */
  boolean isMeasuredWith(ServiceSettings settings) {
    return switch (this) {
      case FREEZE_IN_CALL, SHORT_FREEZE, SLOW_CALL -> settings == ServiceSettings.RECOMMENDED;
      case SLOW_STOP -> settings != ServiceSettings.RECOMMENDED;
      default -> true;
    };
  }
}
