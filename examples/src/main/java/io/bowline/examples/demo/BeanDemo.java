// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.demo;

import io.bowline.Bowline;
import io.bowline.examples.demo.Ledger.OrderCounts;
import io.bowline.examples.support.BeanDatabase;
import io.bowline.examples.support.Order;
import io.bowline.testkit.servers.Servers;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** Runs the two services on a real broker, and kills the bean service once on the way. */
public final class BeanDemo {
  /** Long enough for a broker that is slow to start, or a machine that is busy. */
  static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(1);

  /**
   * After this long without a deduction, the demo fails and shows what is missing. MongoDB may keep
   * the transaction of a killed service for 90 s.
   */
  private static final int STALL_TIMEOUT_SECONDS = 120;

  private final String brokerKind;
  private final DemoOptions options;
  private final DemoScreen screen;
  private final DemoRun run = DemoRun.withNewId();
  private final Ledger ledger = new Ledger();
  private final CountDownLatch sleepLatch = new CountDownLatch(1);

  private BeanDemo(String brokerKind, DemoOptions options, DemoScreen screen) {
    this.brokerKind = brokerKind;
    this.options = options;
    this.screen = screen;
  }

  /** Takes the arguments of {@code ./demo}. Without any, it starts a Kafka and runs on that. */
  public static void main(String[] args) throws Exception {
    Demo.main(args);
  }

  /**
   * Runs the demo.
   *
   * @return the exit status: 0 only if every order was committed and deducted once, in each user's
   *     order; 1 if not; 2 if the demo could not run to its end
   */
  static int run(String broker, String... args) {
    boolean isTerminal = Boolean.parseBoolean(System.getenv("BOWLINE_TERMINAL"));
    try {
      DemoOptions options = DemoOptions.parse(args, () -> startBroker(broker));
      DemoScreen screen = new DemoScreen(System.out, isTerminal);
      try {
        return new BeanDemo(broker, options, screen).runScenario() ? 0 : 1;
      } finally {
        screen.eraseProgress();
      }
    } catch (InterruptedException _) {
      return 130;
    } catch (RuntimeException | SQLException failure) {
      System.err.println("The demo could not be played: " + failure.getMessage());
      return 2;
    }
  }

  /** Returns an address with which the broker soon notices that the bean service is gone. */
  private static String startBroker(String kind) {
    return switch (kind) {
      case "kafka" ->
          Servers.kafka().address() + "?session.timeout.ms=6000&heartbeat.interval.ms=1500";
      case "rabbitmq" -> Servers.rabbitmq().address();
      case "rocketmq" -> Servers.rocketmq().address() + "&invisible=10s";
      default -> throw new IllegalArgumentException("There is no broker named " + kind);
    };
  }

  private boolean runScenario() throws InterruptedException, SQLException {
    Bowline.Builder broker = Bowline.at(options.address()).connectTimeout(CONNECT_TIMEOUT);
    screen.printEvent("Connecting to the broker, for up to %d s.", CONNECT_TIMEOUT.toSeconds());
    String tradeDatabase =
        Objects.requireNonNullElseGet(options.database(), BeanDatabase::newEmbeddedUrl);
    try (BeanDatabase beanDatabase = BeanDatabase.openOrStart(options.database());
        Shop beans = Shop.connect(beanDatabase.url(), run)) {
      try (Shop trades = Shop.connect(tradeDatabase, run);
          Bowline bowline = broker.connect()) {
        bowline.admin().ensure(run.spec());
        beans.openAccounts();
        trades.startTradeService(bowline);
        tradeAndKillBeanService(
            new Traders(trades, run.users(), options.orders(), ledger), beanDatabase.url());
      }
      List<Order> deductions = beans.readDeductions();
      ledger.replaceDeductions(deductions);
      return printResult(countWrongBalances(beans, deductions));
    }
  }

  private void tradeAndKillBeanService(Traders traders, String database)
      throws InterruptedException {
    screen.printEvent(
        "The trade service commits %,d trades, each with the order \"deduct %d beans\".",
        options.orders(), Traders.BEANS_PER_ORDER);
    BooleanSupplier allDeducted = () -> traders.areDone() && ledger.summarize().lost() == 0;
    // An early kill shows that trades continue while the bean service is away.
    BeanServiceProcess first = startBeanService(database, options.orders() / 20);
    traders.start();
    try {
      screen.printEvent("The bean service, process %d, deducts them.", first.pid());
      showProgressUntil(
          () -> first.waitsForKill() || (traders.areDone() && ledger.summarize().committed() == 0),
          first);
      first.kill();
      screen.printEvent("kill -9: it has deducted orders that it has not yet acknowledged.");

      BeanServiceProcess second = startBeanService(database, Long.MAX_VALUE);
      screen.printEvent(
          "Process %d takes over, once the broker has noticed the crash.", second.pid());
      if (first.waitsForKill()
          && showProgressUntil(() -> ledger.summarize().redelivered() > 0, second)) {
        screen.printEvent("Those orders arrive a second time, and the inbox skips them.");
      }
      showProgressUntil(allDeducted, second);
      second.stop(STALL_TIMEOUT_SECONDS);
    } finally {
      traders.stop();
    }
  }

  private BeanServiceProcess startBeanService(String database, long stopAt) {
    return BeanServiceProcess.start(options.address(), run, database, stopAt, ledger);
  }

  /**
   * Waits for a condition while there is progress, and returns whether it was met.
   *
   * @throws IllegalStateException if the bean service ends; its waiting orders are not lost
   */
  private boolean showProgressUntil(BooleanSupplier condition, BeanServiceProcess beans)
      throws InterruptedException {
    int processed = -1;
    long movedAt = System.nanoTime();
    while (!condition.getAsBoolean()) {
      OrderCounts now = ledger.summarize();
      if (now.processed() != processed) {
        processed = now.processed();
        movedAt = System.nanoTime();
      }
      beans.requireAlive();
      if (System.nanoTime() - movedAt > TimeUnit.SECONDS.toNanos(STALL_TIMEOUT_SECONDS)) {
        screen.printEvent("Nothing has moved for %d s.", STALL_TIMEOUT_SECONDS);
        return false;
      }
      screen.showProgress(now, options.orders());
      sleepLatch.await(100, TimeUnit.MILLISECONDS);
    }
    screen.showProgress(ledger.summarize(), options.orders());
    return true;
  }

  /** The number of users whose beans do not match their deductions. */
  private int countWrongBalances(Shop beans, List<Order> deductions) throws SQLException {
    Map<String, Integer> spent =
        deductions.stream().collect(Collectors.toMap(Order::user, Order::beans, Integer::sum));
    int wrong = 0;
    for (String user : run.users()) {
      if (beans.readBalance(user) != Shop.INITIAL_BEANS - spent.getOrDefault(user, 0)) {
        wrong++;
      }
    }
    return wrong;
  }

  private boolean printResult(int wrongBalances) {
    OrderCounts end = ledger.summarize();
    boolean once = end.lost() == 0 && end.appliedTwice() == 0 && wrongBalances == 0;
    boolean good = once && end.outOfOrder() == 0 && end.committed() == options.orders();
    if (wrongBalances > 0) {
      screen.printEvent("%,d users have another balance than their orders leave.", wrongBalances);
    }
    if (end.failed() > 0) {
      screen.printEvent("%,d trades failed; the first: %s", end.failed(), ledger.firstFailure());
    }
    screen.printEvent(
        good
            ? "%,d orders arrived twice. All %,d were deducted once, each user's in order."
            : "NOT as promised; %,d of %,d orders arrived twice.",
        end.redelivered(),
        options.orders());
    System.out.printf(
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
        screen.elapsedSeconds());
    return good;
  }
}
