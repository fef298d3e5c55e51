// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

/** Gives Bowline's own modules the operations of a type of the API that are not for users. */
public final class Internals {
  private Internals() {}

  /** The operations of this object. */
  public static <T> T of(HasInternals<T> owner) {
    return owner.internals();
  }
}
