// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.inbox;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.HandlerInterceptor;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;

/** Locks in a listener with an inbox, and the sample of {@code inbox.md} for them. */
final class OwnLockTest {
  /** Notes at each release how many sales its next holder can see. */
  static final class ObservedLock extends ReentrantLock {
    private static final long serialVersionUID = 1;

    private final transient List<Integer> committedAtRelease = new CopyOnWriteArrayList<>();
    private final transient Shop.Trades sales;

    ObservedLock(Shop.Trades sales) {
      this.sales = sales;
    }

    @Override
    public void unlock() {
      committedAtRelease.add(CompletableFuture.supplyAsync(sales::count).join());
      super.unlock();
    }
  }

  record LockingListener(Shop.Trades sales, Lock lock) {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    void sell(String order) {
      lock.lock();
      try {
        sales.store(order);
      } finally {
        lock.unlock();
      }
    }
  }

  record LockingInterceptor(Shop.Trades sales) {
    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true, concurrency = 4)
    void sell(String order) {
      sales.store(order);
    }

    @Bean
    HandlerInterceptor lockStock(Lock lock) {
      return call -> {
        lock.lock();
        try {
          call.proceed(); // includes the commit
        } finally {
          lock.unlock();
        }
      };
    }
  }

  record Synchronized(Shop.Trades sales) {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    synchronized void sell(String order) {
      sales.store(order);
    }
  }

  @Test
  void aSynchronizedListenerIsRefusedOnlyWithAnInbox() {
    Shop shop = new Shop(false).with(Synchronized.class);
    shop.run(context -> {
      context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "order").join();
      Patience.until("it is sold", () -> context.getBean(Shop.Trades.class).count() == 1);
    });
    assertThatThrownBy(() -> shop.property("bowline.listener.inbox", "true").run(_ -> {}))
        .hasStackTraceContaining("it is synchronized and has an inbox");
  }

  private static void assertCommittedAtReleases(List<Integer> expected, Shop shop) {
    shop.with(ObservedLock.class)
        .run(context -> {
          BowlineSender sender = context.getBean(BowlineSender.class);
          for (int i = 0; i < expected.size(); i++) {
            sender.send(Shop.TOPIC, "customer-" + i, "order-" + i).join();
          }
          Patience.until("all is sold", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
          assertEquals(expected, context.getBean(ObservedLock.class).committedAtRelease);
        });
  }

  @Test
  void aLockInTheListenerEndsBeforeTheCommit() {
    assertCommittedAtReleases(List.of(0), new Shop(false).with(LockingListener.class));
  }

  @ParameterizedTest(name = "JPA: {0}")
  @ValueSource(booleans = {false, true})
  void aLockInAnInterceptorEndsAfterTheCommit(boolean jpa) {
    assertCommittedAtReleases(
        IntStream.rangeClosed(1, 50).boxed().toList(),
        new Shop(jpa).with(LockingInterceptor.class));
  }
}
