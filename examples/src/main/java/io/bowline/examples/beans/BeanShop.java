// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.beans;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs both services, each with a database in memory, and trades once a second until Ctrl-C. */
final class BeanShop {
  private static final TopicSpec TOPIC =
      TopicSpec.of("beans.deduct").groups(BeanService.GROUP).deadLetters("beans.dead");
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);
  private static final String USER = "user-7";

  private BeanShop() {}

  static void run(String address) throws Exception {
    CompletableFuture<Void> closed = new CompletableFuture<>();
    // These close in reverse order, so running handlers finish while their database is open.
    try (HikariDataSource tradeDatabase = openPool("trades", TradeService.CONNECTIONS);
        HikariDataSource beanDatabase = openPool("beans", BeanService.CONNECTIONS);
        BeanService beans = new BeanService(beanDatabase);
        Bowline bowline = connectOrExit(address)) {
      TradeService trades = new TradeService(tradeDatabase);
      beans.openAccount(USER, 1_000_000);
      beans.start(bowline, TOPIC);
      trades.start(bowline);

      CountDownLatch stop = stopAtShutdown(closed);
      for (int placed = 0; !stop.await(1, TimeUnit.SECONDS); placed++) {
        Health health = bowline.health();
        System.out.printf(
            "%d trades placed; %s has %d beans; health is %s %s%n",
            placed, USER, beans.readBalance(USER), health.status(), health.reason());
        trades.placeTrade(UUID.randomUUID().toString(), USER, 100);
      }
    } finally {
      closed.complete(null);
    }
  }

  /** Connects and creates the topics, or ends the program with the reason. */
  private static Bowline connectOrExit(String address) {
    try {
      Bowline.Builder broker = Bowline.at(address).connectTimeout(CONNECT_TIMEOUT);
      System.out.printf("Connecting to the broker, for up to %d s%n", CONNECT_TIMEOUT.toSeconds());
      Bowline bowline = broker.connect();
      bowline.admin().ensure(TOPIC);
      return bowline;
    } catch (IllegalArgumentException | TransportException failure) {
      System.err.println(failure.getMessage());
      System.exit(2);
      throw failure;
    }
  }

  /** Returns a latch that opens at Ctrl-C or SIGTERM. The JVM then waits until all is closed. */
  private static CountDownLatch stopAtShutdown(CompletableFuture<Void> closed) {
    CountDownLatch stop = new CountDownLatch(1);
    Runnable stopAndWait =
        () -> {
          stop.countDown();
          closed.join();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stopAndWait));
    return stop;
  }

  /** A real service has the address of its PostgreSQL, MariaDB or MySQL here. */
  private static HikariDataSource openPool(String name, int connections) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1;DB_CLOSE_ON_EXIT=FALSE");
    pool.setMaximumPoolSize(connections);
    return pool;
  }
}
