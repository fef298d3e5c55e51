// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import java.util.List;

/**
 * The health of a consumer, or of all consumers and relays of a connection, at one moment, with
 * reasons for people; they contain no bodies or secrets, and no key except one that makes its lane
 * wait.
 *
 * @param status the worst of what was found
 * @param reasons what was found, the worst first; empty if UP
 */
public record Health(Status status, List<String> reasons) {

  /** The status, from best to worst. */
  public enum Status {
    /** Messages are processed, or none is waiting. */
    UP,
    /** Messages wait, fail or are at risk, and a restart alone would not help: see the reasons. */
    DEGRADED,
    /** A handler, the client or the consumer itself does not continue, and a restart may help. */
    STUCK,
    /** The consumer or the connection was closed. */
    CLOSED
  }

  /** Copies the list of reasons. */
  public Health {
    reasons = List.copyOf(reasons);
  }

  /** The reasons as one line. */
  public String reason() {
    return String.join("; ", reasons);
  }
}
