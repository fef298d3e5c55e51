// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.broker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.transport.Delivery;

/**
 * A delivery that a {@link Member} received.
 *
 * @param delivery the delivery
 * @param text its body as text
 * @param nanos when it was polled, by {@link System#nanoTime}
 * @param term the assignment of its lane at that time
 */
public record Arrival(Delivery delivery, String text, long nanos, Term term) {

  /**
   * An assignment of a lane.
   *
   * @param held whether the lane was assigned
   * @param number how often it had been revoked before
   */
  public record Term(boolean held, int number) {}

  static Arrival of(Delivery delivery, Term term) {
    String text = new String(delivery.body(), UTF_8);
    return new Arrival(delivery, text, System.nanoTime(), term);
  }

  @Override
  public String toString() {
    return text.length() > 40 ? text.substring(0, 40) + "…" : text;
  }
}
