// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import io.bowline.Bowline;
import io.bowline.examples.Ledger.Account;
import io.bowline.examples.TradeService.Orders;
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
  private static final int PATIENCE_SECONDS = 120;

  private static final int LANES = 8;

  private final String broker;
  private final DemoOptions options;
  private final PrintStream out = System.out;
  private final Ledger ledger = new Ledger();
  private final CountDownLatch never = new CountDownLatch(1);
  private final BeanDatabase database;
  private final String topic = "beans.deduct." + Long.toString(System.nanoTime(), 36);
  private final long start = System.nanoTime();

  private BeanDemo(String broker, DemoOptions options, BeanDatabase database) {
    this.broker = broker;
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
  static int play(String broker, Supplier<String> startBroker, String[] args) {
    try {
      DemoOptions options = DemoOptions.parse(args, startBroker);
      try (BeanDatabase database = BeanDatabase.at(options.database())) {
        return new BeanDemo(broker, options, database).play() ? 0 : 1;
      }
    } catch (InterruptedException interrupted) {
      return 130;
    } catch (RuntimeException | SQLException failure) {
      System.err.println("The demo could not be played: " + failure.getMessage());
      return 2;
    }
  }

  private boolean play() throws InterruptedException, SQLException {
    try (ShopData beans = ShopData.at(database.url(), topic)) {
      beans.prepareBeans(TradeService.USERS);
    }
    try (BeanDatabase tradeDatabase = BeanDatabase.at(options.database());
        ShopData tradeData = ShopData.at(tradeDatabase.url(), topic);
        Bowline bowline =
            Bowline.at(options.address()).connectTimeout(BeanService.WAIT_FOR_BROKER).connect()) {
      tradeData.prepareTrades();
      TopicSpec orders = TopicSpec.of(topic).lanes(LANES).groups(BeanService.GROUP);
      bowline.admin().ensure(orders.deadLetters(topic + ".dead"));
      say("%,d orders of %d users to %s", options.orders(), TradeService.USERS, topic);
      say("the trade service and the bean service each keep theirs in %s", database.name());
      TradeService trades =
          new TradeService(bowline, tradeData, new Orders(topic, options.orders()), ledger);
      BeanServiceProcess beans = playWith(trades);
      beans.stop(PATIENCE_SECONDS);
    }
    return printResult(wrongBalances());
  }

  /** Runs the trades, and kills the bean service on the way; returns its replacement. */
  private BeanServiceProcess playWith(TradeService trades) throws InterruptedException {
    BeanServiceProcess beans = startBeans("started");
    Thread trade = new Thread(trades, "trade-service");
    trade.start();
    try {
      watchUntil(() -> ledger.processed() >= options.orders() / 3, beans);
      beans.kill();
      say("bean service %d was killed without warning", beans.pid());
      beans = startBeans("started in its place");
      watchUntil(() -> !trade.isAlive() && ledger.account().lost() == 0, beans);
      return beans;
    } finally {
      trades.stop();
      trade.join();
    }
  }

  /** Reads the deductions from the database, after the bean service has closed it. */
  private int wrongBalances() throws SQLException {
    try (ShopData beans = ShopData.at(database.url(), topic)) {
      ledger.applied(beans.deducted());
      return beans.wrongBalances();
    }
  }

  private BeanServiceProcess startBeans(String how) {
    BeanServiceProcess beans =
        BeanServiceProcess.start(options.address(), topic, database.url(), ledger);
    say("bean service %d %s", beans.pid(), how);
    return beans;
  }

  /**
   * Waits for a condition while there is progress, and prints the progress.
   *
   * @throws IllegalStateException if the bean service ends; its waiting orders are not lost
   */
  private void watchUntil(BooleanSupplier reached, BeanServiceProcess beans)
      throws InterruptedException {
    int processed = -1;
    long movedAt = System.nanoTime();
    for (int tick = 1; !reached.getAsBoolean(); tick++) {
      Account now = ledger.account();
      if (now.processed() != processed) {
        processed = now.processed();
        movedAt = System.nanoTime();
      }
      beans.requireAlive();
      if (System.nanoTime() - movedAt > TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS)) {
        say("nothing moved for %d s", PATIENCE_SECONDS);
        return;
      }
      if (tick % 10 == 0) {
        print(now);
      }
      never.await(100, TimeUnit.MILLISECONDS);
    }
    print(ledger.account());
  }

  private void print(Account now) {
    say(
        "%,7d committed %,7d processed %,5d twice",
        now.committed(), now.processed(), now.redelivered());
  }

  private boolean printResult(int wrongBalances) {
    Account end = ledger.account();
    double seconds = (System.nanoTime() - start) / 1e9;
    boolean once = end.lost() == 0 && end.appliedTwice() == 0 && wrongBalances == 0;
    boolean good = once && end.outOfOrder() == 0 && end.committed() == options.orders();
    if (wrongBalances > 0) {
      say("%,d users have another balance than their orders leave", wrongBalances);
    }
    if (end.failed() > 0) {
      say("%,d trades failed; the first: %s", end.failed(), ledger.firstFailure());
    }
    say(
        good
            ? "Every order was committed and deducted once, each user's in order; %,d came twice."
            : "NOT as promised; %,d came twice.",
        end.redelivered());
    out.printf(
        Locale.ROOT,
        "RESULT broker=%s orders=%d committed=%d lost=%d redelivered=%d out-of-order=%d"
            + " applied-twice=%d seconds=%.1f%n",
        broker,
        options.orders(),
        end.committed(),
        end.lost(),
        end.redelivered(),
        end.outOfOrder(),
        end.appliedTwice(),
        seconds);
    return good;
  }

  private void say(String format, Object... values) {
    double seconds = (System.nanoTime() - start) / 1e9;
    out.printf(Locale.ROOT, "%6.1f s  %s%n", seconds, String.format(Locale.ROOT, format, values));
  }
}
