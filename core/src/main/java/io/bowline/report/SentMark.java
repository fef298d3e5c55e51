// SPDX-License-Identifier: Apache-2.0
package io.bowline.report;

import io.bowline.engine.Names;
import java.time.Instant;

/**
 * How much a source had sent at a time: all numbers of a chain up to {@code number} were confirmed
 * or voided.
 *
 * @param chain the chain of the numbers
 * @param number the last number; 0 for none yet
 * @param at when the producer knew that, by the producer's clock
 */
public record SentMark(SentChain chain, long number, Instant at) {

  /**
   * The numbers of one producer instance in one lane.
   *
   * @param topic the topic
   * @param lane the lane
   * @param source the producer's stable name
   * @param epoch the epoch of the producer instance
   */
  public record SentChain(String topic, int lane, String source, long epoch) {
    /**
     * Checks the names.
     *
     * @throws IllegalArgumentException if the topic or the source is blank
     */
    public SentChain {
      Names.required("topic", topic);
      Names.required("source", source);
    }
  }

  /**
   * Checks the number.
   *
   * @throws IllegalArgumentException if it is negative
   */
  public SentMark {
    if (number < 0) {
      throw new IllegalArgumentException("A number is not negative, but it was " + number);
    }
  }
}
