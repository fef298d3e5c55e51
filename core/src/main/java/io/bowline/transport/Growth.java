// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import java.util.Objects;

/**
 * The growth of a topic to more lanes: see {@link BrokerAdmin#grow(String, int)}. The broker keeps
 * the last one of each topic. Immutable.
 *
 * @param from the number of lanes before, at least 1
 * @param to the number of lanes after, a multiple of {@code from}
 * @param state how far it has come
 */
public record Growth(int from, int to, State state) {
  /** The steps of a growth, in their order. */
  public enum State {
    /** The new lanes may exist, but producers do not use them. */
    PLANNED,
    /** Producers move to the new lanes. */
    MOVING,
    /** The growth has ended. */
    DONE
  }

  /**
   * Checks the numbers.
   *
   * @throws IllegalArgumentException if they are not positive, or one is no multiple of the other
   */
  public Growth {
    Objects.requireNonNull(state, "state");
    if (from < 1 || to < from || to % from != 0) {
      throw new IllegalArgumentException(
          "A topic grows to a multiple of its lanes, but it was from %d to %d".formatted(from, to));
    }
  }

  Growth withState(State next) {
    return new Growth(from, to, next);
  }
}
