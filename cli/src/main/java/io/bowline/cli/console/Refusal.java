// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

/** Rejects an HTTP request to the console, with a status code and a text for the operator. */
final class Refusal extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int httpStatus;

  Refusal(int httpStatus, String message) {
    super(message);
    this.httpStatus = httpStatus;
  }

  int httpStatus() {
    return httpStatus;
  }
}
