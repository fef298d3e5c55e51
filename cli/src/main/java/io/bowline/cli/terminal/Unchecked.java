// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

/**
 * Something that a command could not check. A good answer does not cover it, so it is printed with
 * that answer.
 */
public record Unchecked(String what, String why) {
  @Override
  public String toString() {
    return what + ": " + why;
  }
}
