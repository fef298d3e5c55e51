// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import io.bowline.cli.terminal.ExitStatus;
import java.util.Locale;

/**
 * What has become of a message in a group. If a message was sent under several numbers, the first
 * verdict that fits one of them counts.
 */
enum Verdict {
  /** The inbox has its row. */
  APPLIED("applied", ExitStatus.OK),
  /** It was seen at the broker or in the retry store. */
  ON_ITS_WAY("onItsWay", ExitStatus.OK),
  /** It became a dead letter or was shed. */
  SET_ASIDE("setAside", ExitStatus.OK),
  /** An operator has dismissed its gap. */
  DISMISSED("dismissed", ExitStatus.OK),
  /** The group has finished it, but the inbox has no row, as after a filter. */
  PASSED("passed", ExitStatus.INCONCLUSIVE),
  /** It was sent before the group's oldest inbox row, or its number is purged. */
  TOO_OLD("tooOld", ExitStatus.INCONCLUSIVE),
  /** The broker may hold it unseen, or the gap store does not reach back to its number. */
  UNDECIDED("undecided", ExitStatus.INCONCLUSIVE),
  /** It is in a gap, or neither finished nor at the broker. */
  MISSING("missing", ExitStatus.PROBLEMS_FOUND),
  /** The inbox has a row for it, but the outbox does not know it. */
  UNKNOWN_TO_SENDER("unknownToSender", ExitStatus.PROBLEMS_FOUND);

  final String jsonName;
  private final int exitStatus;

  Verdict(String jsonName, int exitStatus) {
    this.jsonName = jsonName;
    this.exitStatus = exitStatus;
  }

  /**
   * The exit status that a message with this verdict causes.
   *
   * @param groupFilters whether the user has said that the group filters messages
   */
  int exitStatus(boolean groupFilters) {
    return this == PASSED && groupFilters ? ExitStatus.OK : exitStatus;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
