// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares the committed orders with the deductions, first as reported by the bean service, and at
 * the end as stored in its tables. Thread-safe.
 */
final class Ledger {
  private final Set<Order> committed = new HashSet<>();
  private final Set<Order> deducted = new HashSet<>();
  private final Map<String, Integer> lastNumber = new HashMap<>();
  private int failed;
  private String firstFailure = "";
  private int redelivered;
  private int outOfOrder;
  private int appliedTwice;

  /**
   * The counts of orders, by what has become of them.
   *
   * @param committed orders that were committed with their trade
   * @param failed orders whose trade failed
   * @param processed committed orders that were deducted at least once
   * @param redelivered how often a deducted order was delivered again
   * @param outOfOrder orders that were first deducted after a later order of the same user
   * @param appliedTwice additional deductions of an order in the tables; 0 until they are read
   */
  record Account(
      int committed, int failed, int processed, int redelivered, int outOfOrder, int appliedTwice) {
    int lost() {
      return committed - processed;
    }
  }

  synchronized void committed(Order order) {
    committed.add(order);
  }

  synchronized void failed(Order order, Throwable failure) {
    failed++;
    if (firstFailure.isEmpty()) {
      firstFailure = order.text() + ": " + failure.getMessage();
    }
  }

  synchronized void deducted(Order order) {
    if (!deducted.add(order)) {
      redelivered++;
      return;
    }
    int last = lastNumber.getOrDefault(order.user(), 0);
    if (order.number() < last) {
      outOfOrder++;
    }
    lastNumber.put(order.user(), Math.max(last, order.number()));
  }

  /** Replaces the reported deductions by those in the tables. */
  synchronized void applied(List<Order> inTables) {
    deducted.clear();
    deducted.addAll(inTables);
    appliedTwice = inTables.size() - deducted.size();
  }

  synchronized Account account() {
    int processed = (int) committed.stream().filter(deducted::contains).count();
    return new Account(committed.size(), failed, processed, redelivered, outOfOrder, appliedTwice);
  }

  /** The number of different deducted orders, committed or not. */
  synchronized int processed() {
    return deducted.size();
  }

  synchronized String firstFailure() {
    return firstFailure;
  }
}
