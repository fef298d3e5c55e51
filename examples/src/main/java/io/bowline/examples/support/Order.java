// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.support;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;

/**
 * An order whose place among its user's orders can be checked. Its text is {@code <user> <number>
 * <beans>}.
 *
 * @param user the owner of the beans
 * @param number 1, 2, 3 … for each user, in the order of the trades
 * @param beans the number of beans to deduct
 */
public record Order(String user, int number, int beans) {

  /** The name of the user with this index, counted from 0. */
  public static String userName(int index) {
    return "user-" + index;
  }

  public String text() {
    return user + " " + number + " " + beans;
  }

  public static Order parse(String text) {
    String[] parts = text.split(" ", -1);
    return new Order(parts[0], Integer.parseInt(parts[1]), Integer.parseInt(parts[2]));
  }

  /** Reads the order in a body, or throws {@link Unprocessable}. */
  public static Order parse(Received message) {
    try {
      return parse(message.text());
    } catch (RuntimeException malformed) {
      throw new Unprocessable("Not an order: " + message.id(), malformed);
    }
  }
}
