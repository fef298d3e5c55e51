// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.examples.support.Order;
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
  private final Set<Order> committedOrders = new HashSet<>();
  private final Set<Order> deductedOrders = new HashSet<>();
  private final Map<String, Integer> lastNumberByUser = new HashMap<>();
  private int processedCount;
  private int failedCount;
  private String firstFailure = "";
  private int redeliveredCount;
  private int outOfOrderCount;
  private int appliedTwiceCount;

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
  record OrderCounts(
      int committed, int failed, int processed, int redelivered, int outOfOrder, int appliedTwice) {
    int lost() {
      return committed - processed;
    }
  }

  synchronized void recordCommit(Order order) {
    if (committedOrders.add(order) && deductedOrders.contains(order)) {
      processedCount++;
    }
  }

  synchronized void recordFailure(Order order, Throwable failure) {
    failedCount++;
    if (firstFailure.isEmpty()) {
      firstFailure = order.text() + ": " + failure.getMessage();
    }
  }

  synchronized void recordDeduction(Order order) {
    if (!deductedOrders.add(order)) {
      redeliveredCount++;
      return;
    }
    if (committedOrders.contains(order)) {
      processedCount++;
    }
    int last = lastNumberByUser.getOrDefault(order.user(), 0);
    if (order.number() < last) {
      outOfOrderCount++;
    }
    lastNumberByUser.put(order.user(), Math.max(last, order.number()));
  }

  /** Replaces the reported deductions by those in the tables. */
  synchronized void replaceDeductions(List<Order> storedDeductions) {
    deductedOrders.clear();
    deductedOrders.addAll(storedDeductions);
    appliedTwiceCount = storedDeductions.size() - deductedOrders.size();
    processedCount = (int) committedOrders.stream().filter(deductedOrders::contains).count();
  }

  synchronized OrderCounts summarize() {
    return new OrderCounts(
        committedOrders.size(),
        failedCount,
        processedCount,
        redeliveredCount,
        outOfOrderCount,
        appliedTwiceCount);
  }

  synchronized String firstFailure() {
    return firstFailure;
  }
}
