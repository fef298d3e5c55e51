// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

/** A name that is stored as a primary key: short, and the same in every character set. */
public final class StoredNameCheck {
  /** The maximum length: 64 characters. */
  public static final int MAX_LENGTH = 64;

  private StoredNameCheck() {}

  /**
   * Checks a name.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  public static String requireValid(String namedThing, String name) {
    if (name.isEmpty()
        || name.length() > MAX_LENGTH
        || !name.chars().allMatch(letter -> letter > ' ' && letter < 127)) {
      throw new IllegalArgumentException(
          "The name of "
              + namedThing
              + " has from 1 to "
              + MAX_LENGTH
              + " printable ASCII characters without spaces, but it was '"
              + name
              + "'");
    }
    return name;
  }
}
