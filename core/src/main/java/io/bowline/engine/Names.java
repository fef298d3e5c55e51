// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

/** Checks names of topics, groups, sources and headers. */
public final class Names {
  private Names() {}

  /**
   * Checks that a name is not blank.
   *
   * @throws IllegalArgumentException if the name is null, empty or blank; the message says what it
   *     should name
   */
  public static String required(String kindOfName, String name) {
    if (name == null || name.isBlank()) {
      throw new IllegalArgumentException("A " + kindOfName + " is needed, but it was empty");
    }
    return name;
  }
}
