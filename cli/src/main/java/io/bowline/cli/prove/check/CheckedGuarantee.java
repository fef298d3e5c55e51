// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

/**
 * The guarantees that {@code bowline prove} checks. Scripts rely on their order, so a new one goes
 * last.
 */
public enum CheckedGuarantee {
  NOT_LOST("Every confirmed message took effect, is a dead letter or still waits"),
  REJECTED_ABSENT("No rejected message arrived"),
  IN_ORDER("The messages of each key took effect in the order of sending"),
  ONCE("No message took effect twice with the inbox"),
  INTACT("Every message that arrived was sent, with that key and body"),
  GAPS_REAL("Every reported gap is real"),
  STORED("A group that read only at the end found every confirmed message");

  private final String text;

  CheckedGuarantee(String text) {
    this.text = text;
  }

  public String text() {
    return text;
  }
}
