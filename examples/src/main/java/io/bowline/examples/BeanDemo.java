// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.Bowline;
import io.bowline.examples.Ledger.OrderCounts;
import io.bowline.examples.TradeService.OrderWorkload;
import io.bowline.transport.TopicSpec;
import java.io.PrintStream;
import java.sql.SQLException;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Runs the bean example on a real broker, and kills the bean service once on the way. */
final class BeanDemo {
  /**
   * After this long without a deduction, the example fails and shows what is missing. MongoDB may
   * keep the transaction of a killed service for 90 s.
   */
  private static final int STALL_TIMEOUT_SECONDS = 120;

  private static final int LANES = 8;

  private final String brokerKind;
  private final DemoOptions options;
  private final PrintStream out = System.out;
  private final Ledger ledger = new Ledger();
  private final CountDownLatch sleepLatch = new CountDownLatch(1);
  private final BeanDatabase database;
  private final String topic = "beans.deduct." + Long.toString(System.nanoTime(), 36);
  private final long startNanos = System.nanoTime();

  private BeanDemo(String brokerKind, DemoOptions options, BeanDatabase database) {
    this.brokerKind = brokerKind;
    this.options = options;
    this.database = database;
  }

  /**
   * Runs the example.
   *
   * @param startBroker starts a broker and returns its address; used if the arguments contain none
   * @return the exit status: 0 only if every order was committed and deducted once, in each user's
   *     order; 1 if not; 2 if the example could not run to its end
   */
  static int run(String broker, Supplier<String> startBroker, String[] args) {
    try {
      DemoOptions options = DemoOptions.parse(args, startBroker);
      try (BeanDatabase database = BeanDatabase.openOrStart(options.database())) {
        return new BeanDemo(broker, options, database).runScenario() ? 0 : 1;
      }
    } catch (InterruptedException interrupted) {
      return 130;
    } catch (RuntimeException | SQLException failure) {
      System.err.println("The demo could not be played: " + failure.getMessage());
      return 2;
    }
  }

  private boolean runScenario() throws InterruptedException, SQLException {
    try (ShopData beans = ShopData.connect(database.url(), topic)) {
      beans.createBeanSchemaAndUsers(TradeService.USERS);
    }
    try (BeanDatabase tradeDatabase = BeanDatabase.openOrStart(options.database());
        ShopData tradeData = ShopData.connect(tradeDatabase.url(), topic);
        Bowline bowline =
            Bowline.at(options.address()).connectTimeout(BeanService.CONNECT_TIMEOUT).connect()) {
      tradeData.createTradeSchema();
      TopicSpec orders = TopicSpec.of(topic).lanes(LANES).groups(BeanService.GROUP);
      bowline.admin().ensure(orders.deadLetters(topic + ".dead"));
      printWithTime("%,d orders of %d users to %s", options.orders(), TradeService.USERS, topic);
      printWithTime(
          "the trade service and the bean service each keep theirs in %s", database.describe());
      TradeService trades =
          new TradeService(bowline, tradeData, new OrderWorkload(topic, options.orders()), ledger);
      BeanServiceProcess beans = tradeAndKillBeanService(trades);
      beans.stop(STALL_TIMEOUT_SECONDS);
    }
    return printResult(loadDeductionsAndCountWrongBalances());
  }

  /** Runs the trades, and kills the bean service on the way; returns its replacement. */
  private BeanServiceProcess tradeAndKillBeanService(TradeService trades)
      throws InterruptedException {
    BeanServiceProcess beans = startBeanService("started");
    Thread trade = new Thread(trades, "trade-service");
    trade.start();
    try {
      printProgressUntil(() -> ledger.countDeducted() >= options.orders() / 3, beans);
      beans.kill();
      printWithTime("bean service %d was killed without warning", beans.pid());
      beans = startBeanService("started in its place");
      printProgressUntil(() -> !trade.isAlive() && ledger.summarize().lost() == 0, beans);
      return beans;
    } finally {
      trades.stop();
      trade.join();
    }
  }

  /** Reads the deductions from the database, after the bean service has closed it. */
  private int loadDeductionsAndCountWrongBalances() throws SQLException {
    try (ShopData beans = ShopData.connect(database.url(), topic)) {
      ledger.replaceDeductions(beans.readDeductions());
      return beans.countWrongBalances();
    }
  }

  private BeanServiceProcess startBeanService(String announcement) {
    BeanServiceProcess beans =
        BeanServiceProcess.start(options.address(), topic, database.url(), ledger);
    printWithTime("bean service %d %s", beans.pid(), announcement);
    return beans;
  }

  /**
   * Waits for a condition while there is progress, and prints the progress.
   *
   * @throws IllegalStateException if the bean service ends; its waiting orders are not lost
   */
  private void printProgressUntil(BooleanSupplier condition, BeanServiceProcess beans)
      throws InterruptedException {
    int processed = -1;
    long movedAt = System.nanoTime();
    for (int tick = 1; !condition.getAsBoolean(); tick++) {
      OrderCounts now = ledger.summarize();
      if (now.processed() != processed) {
        processed = now.processed();
        movedAt = System.nanoTime();
      }
      beans.requireAlive();
      if (System.nanoTime() - movedAt > TimeUnit.SECONDS.toNanos(STALL_TIMEOUT_SECONDS)) {
        printWithTime("nothing moved for %d s", STALL_TIMEOUT_SECONDS);
        return;
      }
      if (tick % 10 == 0) {
        printProgress(now);
      }
      sleepLatch.await(100, TimeUnit.MILLISECONDS);
    }
    printProgress(ledger.summarize());
  }

  private void printProgress(OrderCounts counts) {
    printWithTime(
        "%,7d committed %,7d processed %,5d twice",
        counts.committed(), counts.processed(), counts.redelivered());
  }

  private boolean printResult(int wrongBalances) {
    OrderCounts end = ledger.summarize();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    boolean once = end.lost() == 0 && end.appliedTwice() == 0 && wrongBalances == 0;
    boolean good = once && end.outOfOrder() == 0 && end.committed() == options.orders();
    if (wrongBalances > 0) {
      printWithTime("%,d users have another balance than their orders leave", wrongBalances);
    }
    if (end.failed() > 0) {
      printWithTime("%,d trades failed; the first: %s", end.failed(), ledger.firstFailure());
    }
    printWithTime(
        good
            ? "Every order was committed and deducted once, each user's in order; %,d came twice."
            : "NOT as promised; %,d came twice.",
        end.redelivered());
    out.printf(
        Locale.ROOT,
        "RESULT broker=%s orders=%d committed=%d lost=%d redelivered=%d out-of-order=%d"
            + " applied-twice=%d seconds=%.1f%n",
        brokerKind,
        options.orders(),
        end.committed(),
        end.lost(),
        end.redelivered(),
        end.outOfOrder(),
        end.appliedTwice(),
        seconds);
    return good;
  }

  private void printWithTime(String format, Object... values) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    out.printf(Locale.ROOT, "%6.1f s  %s%n", seconds, String.format(Locale.ROOT, format, values));
  }
}
