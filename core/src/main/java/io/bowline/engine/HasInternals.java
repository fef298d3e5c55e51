// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

/**
 * A type of the API that offers Bowline's own modules more than it offers users. An IDE does not
 * suggest those operations, since only {@link Internals#of} reaches them.
 *
 * @param <T> what has those operations
 */
public abstract class HasInternals<T> {
  /** For the types of the API. */
  protected HasInternals() {}

  /** The operations for Bowline's own modules. */
  protected abstract T internals();
}
