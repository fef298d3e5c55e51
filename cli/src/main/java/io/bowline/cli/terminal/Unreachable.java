// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

/** A broker or store was unavailable or refused the login. */
public final class Unreachable extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public Unreachable(String message, Throwable cause) {
    super(message, cause);
  }
}
