// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

/** A failure that {@code bowline prove} causes on purpose, to exercise retries and rollbacks. */
final class PlannedFailure extends Exception {
  private static final long serialVersionUID = 1;

  PlannedFailure() {
    super("A failure that is part of the proof", null, false, false);
  }
}
