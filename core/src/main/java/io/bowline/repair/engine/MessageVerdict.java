// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import java.util.Locale;

/**
 * What has become of a message in a group. If a message was sent under several numbers, the first
 * verdict that fits one of them counts.
 */
public enum MessageVerdict {
  /** The inbox has its row. */
  APPLIED(Severity.SETTLED),
  /** It is at the broker or in the retry store. */
  ON_ITS_WAY(Severity.PENDING),
  /** It is a dead letter or was shed, and waits at the broker or was handled by a listener. */
  SET_ASIDE(Severity.PENDING),
  /** The group has recorded that a filter, or its unknown type, has kept it from the handler. */
  FILTERED(Severity.SETTLED),
  /** An operator has discarded its dead letter. */
  DISCARDED(Severity.SETTLED),
  /** An operator has dismissed it, or its gap. */
  DISMISSED(Severity.SETTLED),
  /** It was sent before the time since which the group's inbox has every row. */
  OLDER_THAN_GROUP(Severity.SETTLED),
  /** An older version has not recorded what it did with it, or its number is purged. */
  NOT_CHECKED(Severity.SETTLED),
  /** The group has finished it without an inbox row, for no recorded reason. */
  PASSED(Severity.DOUBT),
  /** The broker may hold it unseen, or its number is not known. */
  UNDECIDED(Severity.DOUBT),
  /** It has no effect and is nowhere, or its dead letter is gone. */
  MISSING(Severity.LOSS),
  /** The inbox has taken it for another message with its id, which the sender has lost. */
  REUSED_ID(Severity.LOSS),
  /** The inbox has a row for it, but its sender does not know it. */
  UNKNOWN_TO_SENDER(Severity.LOSS);

  /** What a verdict means for an operator. */
  public enum Severity {
    /** Nothing is wrong, and a later run will not say more. */
    SETTLED,
    /** Nothing is wrong yet. */
    PENDING,
    DOUBT,
    LOSS
  }

  private final Severity severity;

  MessageVerdict(Severity severity) {
    this.severity = severity;
  }

  public Severity severity() {
    return severity;
  }

  /** The name for people, such as "on its way". */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
