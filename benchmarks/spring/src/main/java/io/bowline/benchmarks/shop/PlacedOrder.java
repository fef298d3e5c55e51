// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.shop;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.jdbc.core.JdbcTemplate;

/** An order, and the event that announces it: about 250 bytes as JSON. */
public record PlacedOrder(UUID id, String customer, long cents, String currency, List<Item> items) {
  static final String INSERT = "insert into orders values (?, ?, ?)";
  private static final int CUSTOMERS = 10_000;

  /** One line of an order. */
  public record Item(String article, int quantity, long cents) {}

  static PlacedOrder random() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    List<Item> items = new ArrayList<>();
    long total = 0;
    for (int line = 0; line < 3; line++) {
      Item item =
          new Item("A-" + random.nextInt(1_000_000), random.nextInt(1, 6), random.nextInt(20_000));
      items.add(item);
      total += item.quantity * item.cents;
    }
    UUID id = new UUID(random.nextLong(), random.nextLong());
    return new PlacedOrder(id, "customer-" + random.nextInt(CUSTOMERS), total, "EUR", items);
  }

  void insert(JdbcTemplate jdbc) {
    jdbc.update(INSERT, id, customer, cents);
  }
}
