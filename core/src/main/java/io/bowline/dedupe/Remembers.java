// SPDX-License-Identifier: Apache-2.0
package io.bowline.dedupe;

import java.time.Duration;

/**
 * Remembers processed messages for a limited time, so that duplicates are not processed again. A
 * consumer does not start if its settings say that messages may come again after that time, unless
 * the store extends it by itself, as Bowline's do by default. Thread-safe; neither method waits.
 */
public interface Remembers {

  /** The shortest time for which a processed message is remembered; above 0. */
  Duration remembers();

  /** The name of this store for logs and errors, without secrets: {@code "table bowline_inbox"}. */
  String memory();
}
