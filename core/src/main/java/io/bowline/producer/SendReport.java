// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer;

import io.bowline.engine.LogSafeText;
import java.util.List;

/**
 * The results of all sends of a producer, from its opening to its closing. The three counts add up
 * to the number of calls of {@code send}.
 *
 * @param confirmed how many were confirmed
 * @param rejected how many were rejected
 * @param unknown how many ended as unknown, including those given up by the closing
 * @param closing how each send ended that was in flight when the closing began, in no order; at
 *     most as many as the window holds
 */
public record SendReport(long confirmed, long rejected, long unknown, List<SendResult> closing) {

  /** Keeps a copy of the list. */
  public SendReport {
    closing = List.copyOf(closing);
  }

  /** The counts, and the first ten results. */
  @Override
  public String toString() {
    return "SendReport[confirmed=%s, rejected=%s, unknown=%s, closing=%s]"
        .formatted(confirmed, rejected, unknown, LogSafeText.formatList(closing));
  }
}
