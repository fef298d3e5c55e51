// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The trade service: stores each trade and its order to deduct beans in one transaction, and a
 * relay sends the orders. It reports the committed ones to the ledger.
 */
final class TradeService implements Runnable {
  static final int USERS = 500;

  static final String SOURCE = "trade-service";

  private static final Logger log = LoggerFactory.getLogger(TradeService.class);
  private static final int BEANS_PER_ORDER = 100;
  private static final long DRAIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(90);
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Bowline bowline;
  private final ShopData database;
  private final String topic;
  private final int orderCount;
  private final Ledger ledger;
  private volatile boolean stopped;

  /**
   * Creates the service without starting it.
   *
   * @param database for its trades and its outbox
   * @param workload the topic of the orders, and their number
   */
  TradeService(Bowline bowline, ShopData database, OrderWorkload workload, Ledger ledger) {
    this.bowline = bowline;
    this.database = database;
    this.topic = workload.topic();
    this.orderCount = workload.orderCount();
    this.ledger = ledger;
  }

  /**
   * The topic of the orders, and their number.
   *
   * @param topic the topic
   * @param orderCount the number of orders
   */
  record OrderWorkload(String topic, int orderCount) {}

  /** The name of the user with this index, counted from 0. */
  static String userName(int index) {
    return "user-" + index;
  }

  @Override
  public void run() {
    OutboxStore outbox = database.outbox();
    try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer(SOURCE)).start()) {
      for (int i = 0; i < orderCount && !stopped; i++) {
        commitTrade(new Order(userName(i % USERS), i / USERS + 1, BEANS_PER_ORDER));
      }
      awaitEmptyOutbox(outbox);
      log.info("The trade service ends: {}", relay.health());
    }
  }

  /** Makes {@link #run} return after the current trade, without waiting for unsent orders. */
  void stop() {
    stopped = true;
  }

  private void commitTrade(Order order) {
    try {
      database.saveTrade(order, Message.to(topic).key(order.user()).text(order.text()));
      ledger.recordCommit(order);
    } catch (Exception failure) {
      ledger.recordFailure(order, failure);
    }
  }

  /**
   * Waits for the relay to empty the outbox. Messages that are left are sent by the next relay of
   * this outbox.
   */
  private void awaitEmptyOutbox(OutboxStore outbox) {
    long end = System.nanoTime() + DRAIN_TIMEOUT_NANOS;
    while (!stopped && outbox.pending().rows() > 0 && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
    }
  }
}
