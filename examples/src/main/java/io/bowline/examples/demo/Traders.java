// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.examples.support.Order;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Threads that place the demo's trades, and record them in the ledger. Each user belongs to one
 * thread, so that the numbers of a user's orders are those of their commits.
 */
final class Traders {
  static final int BEANS_PER_ORDER = 100;
  private static final int THREADS = 4;

  private final Shop shop;
  private final List<String> users;
  private final int orders;
  private final Ledger ledger;
  private final List<Thread> threads =
      IntStream.range(0, THREADS)
          .mapToObj(i -> new Thread(() -> placeTrades(i), "trader-" + i))
          .toList();
  private volatile boolean stopped;

  Traders(Shop shop, List<String> users, int orders, Ledger ledger) {
    this.shop = shop;
    this.users = users;
    this.orders = orders;
    this.ledger = ledger;
  }

  void start() {
    threads.forEach(Thread::start);
  }

  boolean areDone() {
    return threads.stream().noneMatch(Thread::isAlive);
  }

  /** Returns when each thread has finished its current trade. */
  void stop() throws InterruptedException {
    stopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }

  private void placeTrades(int thread) {
    for (int i = 0; i < orders && !stopped; i++) {
      int user = i % users.size();
      if (user % THREADS == thread) {
        placeTrade(new Order(users.get(user), i / users.size() + 1, BEANS_PER_ORDER));
      }
    }
  }

  private void placeTrade(Order order) {
    try {
      shop.placeTrade(order);
      ledger.recordCommit(order);
    } catch (Exception failure) {
      ledger.recordFailure(order, failure);
    }
  }
}
