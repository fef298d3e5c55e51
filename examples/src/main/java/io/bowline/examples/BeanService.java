// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;

/**
 * The bean service, which runs in its own process. It stores the deduction and the id of the order
 * in one transaction, so an order that is delivered twice is deducted once. After the commit it
 * reports the deduction on standard output. It ends when its standard input is closed.
 */
public final class BeanService {
  /**
   * The timeout for connecting is long, so that the service outlasts a broker that is slow to
   * start, or a machine that is busy.
   */
  static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(1);

  static final String GROUP = "bean-service";
  static final String DEDUCTED_OUTPUT_PREFIX = "deducted ";

  private final ShopData data;
  private final PrintStream out;

  BeanService(ShopData data, PrintStream out) {
    this.data = data;
    this.out = out;
  }

  /** Arguments: the broker's address, the topic of orders, and the database's address. */
  public static void main(String[] args) throws IOException {
    try (ShopData data = ShopData.connect(args[2], args[1])) {
      new BeanService(data, System.out).consumeUntilInputEnds(args[0], args[1]);
    }
  }

  private void consumeUntilInputEnds(String address, String topic) throws IOException {
    try (Bowline bowline = Bowline.at(address).connectTimeout(CONNECT_TIMEOUT).connect()) {
      // The consumer is drained and closed together with the connection.
      bowline
          .consumer(topic, GROUP)
          .retry(Retry.attempts(5).backoff(Duration.ofMillis(100), Duration.ofSeconds(5)))
          .deadLetters(topic + ".dead")
          .start(handler());
      int end = System.in.read();
      while (end >= 0) {
        end = System.in.read();
      }
    }
  }

  /** Deducts each order once, and reports every delivery after the commit. */
  Handler handler() {
    Handler once = data.newDeductOnceHandler();
    return message -> {
      once.handle(message);
      printAndFlush(DEDUCTED_OUTPUT_PREFIX + message.text());
    };
  }

  private void printAndFlush(String line) {
    synchronized (out) {
      out.print(line + "\n");
      out.flush();
    }
  }

  static Order parseOrder(Received message) {
    try {
      return Order.parse(message.text());
    } catch (RuntimeException malformed) {
      throw new Unprocessable("Not an order: " + message.id(), malformed);
    }
  }
}
