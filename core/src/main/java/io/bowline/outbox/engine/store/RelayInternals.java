// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import java.time.Duration;

/** The settings of a relay's builder that only Bowline's own modules make. */
public interface RelayInternals {
  /**
   * The superclass of the builder. Its method is protected, so that an IDE does not suggest it to
   * users.
   */
  abstract class Owner {
    protected abstract RelayInternals internals();
  }

  /** These operations on a builder. */
  static RelayInternals of(Owner owner) {
    return owner.internals();
  }

  /**
   * Names the outbox in logs and metrics, where outboxes in several databases have one name. The
   * default is the name of the store.
   */
  void setLabel(String label);

  /** The shortest time between two polls, however often the relay is woken. The default is 2 ms. */
  void setMinPollPause(Duration pause);
}
