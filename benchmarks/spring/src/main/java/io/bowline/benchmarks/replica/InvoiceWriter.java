// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.replica;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;

/** Writes the invoice of an order, in the listener's transaction. */
final class InvoiceWriter {
  private record SlowCall(int seconds, IntConsumer onBegun) {}

  private final JdbcTemplate jdbc;
  private final AtomicReference<@Nullable SlowCall> nextSlowCall = new AtomicReference<>();

  InvoiceWriter(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  /** Lets the next call take this long, and report the id of its order when it begins to wait. */
  void slowDownNextCall(int seconds, IntConsumer onBegun) {
    nextSlowCall.set(new SlowCall(seconds, onBegun));
  }

  void write(Order order, String position) throws InterruptedException {
    if (!order.billable()) {
      throw new IllegalStateException("Customer " + order.customer() + " has no account");
    }
    jdbc.update("insert into invoices (order_id, position) values (?, ?)", order.id(), position);
    SlowCall slow = nextSlowCall.getAndSet(null);
    if (slow != null) {
      slow.onBegun.accept(order.id());
      var _ = new CountDownLatch(1).await(slow.seconds, TimeUnit.SECONDS);
    }
  }
}
