// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.sequence.KeySequences;

/**
 * A store of {@link KeySequences} returned a number that the producer has used before for that key.
 * It is the cause of the {@code SendException} of that message, which is not sent.
 */
public final class NumberUsedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Creates the exception for a key number that the store has returned twice. */
  public NumberUsedException(long number) {
    super(
        "the store of key sequences returned "
            + number
            + ", so it has lost data and must be set above the last number, as"
            + " docs/guides/key-sequences.md says");
  }
}
