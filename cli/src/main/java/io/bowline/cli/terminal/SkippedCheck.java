// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

/**
 * Something that a command could not check, with the reason. It is printed with the result, since a
 * result without problems says nothing about it.
 */
public record SkippedCheck(String what, String why) {
  @Override
  public String toString() {
    return what + ": " + why;
  }
}
