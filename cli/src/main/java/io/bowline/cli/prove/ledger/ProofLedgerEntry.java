// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.ledger;

import java.util.Arrays;

/**
 * A line of the ledger, such as {@code 1700000000000 sender-1 INTENDED 17 3}.
 *
 * @param epochMillis the time since 1970; only charts rely on it
 * @param values as many as the kind has
 */
public record ProofLedgerEntry(long epochMillis, String process, Kind kind, long... values) {
  /**
   * The kind of logged event. An entry's first value is the number of a test message, unless stated
   * otherwise.
   */
  public enum Kind {
    /** The child process has connected. This kind of entry has no values. */
    READY(0),
    /** The message is about to be sent. The second value is the number of its key. */
    INTENDED(2),
    /** The send was confirmed, or the transaction with the outbox row was committed. */
    CONFIRMED(1),
    /** The send was rejected, or the transaction failed before its commit. */
    REJECTED(1),
    /** The transaction was rolled back, as planned. */
    ROLLED_BACK(1),
    /** The send or the commit ended without a certain result. */
    UNKNOWN(1),
    /**
     * A member received the message. The second value identifies its chain (one producer epoch in
     * one lane), and the third is its sequence number there.
     */
    RECEIVED(3),
    /** The message's key or body differs from what was sent. */
    DAMAGED(1),
    /**
     * The handler, and the inbox if there is one, returned. Without an inbox this is the effect.
     */
    HANDLED(1),
    /**
     * The handler failed permanently on a message that the workload has chosen to become a dead
     * letter.
     */
    POISON(1),
    /** A gap was reported. The values are its chain, lane, first number and last number. */
    GAP(4);

    private final int valueCount;

    Kind(int valueCount) {
      this.valueCount = valueCount;
    }
  }

  public ProofLedgerEntry {
    if (values.length != kind.valueCount) {
      throw new IllegalArgumentException(kind + " has " + kind.valueCount + " values");
    }
  }

  /** Reads a line; throws {@link IllegalArgumentException} if it is damaged. */
  static ProofLedgerEntry parse(String line) {
    String[] words = line.split(" ", -1);
    if (words.length < 3 || words[0].length() > 13) {
      throw new IllegalArgumentException("Not a line of a ledger");
    }
    long[] values = new long[words.length - 3];
    Arrays.setAll(values, at -> Long.parseLong(words[at + 3]));
    return new ProofLedgerEntry(Long.parseLong(words[0]), words[1], Kind.valueOf(words[2]), values);
  }

  @Override
  public String toString() {
    StringBuilder line =
        new StringBuilder()
            .append(epochMillis)
            .append(' ')
            .append(process)
            .append(' ')
            .append(kind);
    for (long value : values) {
      line.append(' ').append(value);
    }
    return line.toString();
  }
}
