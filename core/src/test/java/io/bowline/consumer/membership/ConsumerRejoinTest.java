// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.TimeSkipper;
import io.bowline.engine.machine.Machine;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** How long a consumer waits before it joins its group again, and what it logs meanwhile. */
@Isolated
final class ConsumerRejoinTest {
  private static final String NO_RIGHT = "Grant Read on topic orders";

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline.consumer");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 2);
  private final List<ReliableConsumer> consumers = new ArrayList<>();
  private final TimeSkipper time = new TimeSkipper();
  private final List<Long> waitsInMillis = new CopyOnWriteArrayList<>();

  @BeforeEach
  void listen() {
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void close() {
    consumers.forEach(ReliableConsumer::close);
    logger.detachAppender(appender);
  }

  private ScriptedSubscription start() throws InterruptedException {
    consumers.add(
        new ConsumerBuilder(
                broker.connected().machine(machineThatSkipsWaits()), "orders", "billing")
            .start(_ -> {}));
    return broker.nextSubscription();
  }

  /** Records the waits of the polling thread instead of waiting, and has no jitter. */
  private Machine machineThatSkipsWaits() {
    Machine skipping = time.machine();
    RandomGenerator noJitter = () -> 0;
    return (Machine)
        Proxy.newProxyInstance(
            Machine.class.getClassLoader(),
            new Class<?>[] {Machine.class},
            (_, method, arguments) -> {
              if (method.getName().equals("await")
                  && Thread.currentThread().getName().startsWith("bowline-poll-")
                  && arguments[1] instanceof Duration wait
                  && wait.toMillis() >= 500) {
                waitsInMillis.add(wait.toMillis());
                arguments[1] = Duration.ZERO;
              }
              return method.getName().equals("random")
                  ? noJitter
                  : method.invoke(skipping, arguments);
            });
  }

  private ScriptedSubscription breakAndRejoin(ScriptedSubscription member, int times)
      throws InterruptedException {
    ScriptedSubscription current = member;
    for (int i = 0; i < times; i++) {
      current = breakAndRejoin(current, new TransportException(Verdict.REFUSED, NO_RIGHT));
    }
    return current;
  }

  private ScriptedSubscription breakAndRejoin(ScriptedSubscription member, RuntimeException how)
      throws InterruptedException {
    var broken =
        member.inPoll(() -> {
          throw how;
        });
    Await.until("it broke", broken::isDone);
    return broker.nextSubscription();
  }

  private List<String> loggedFailures() {
    return appender.list.stream()
        .filter(event -> event.getLevel().equals(Level.WARN) && event.getThrowableProxy() != null)
        .map(event -> event.getThrowableProxy().getMessage())
        .toList();
  }

  @Test
  void theWaitGrowsWhileEachSubscriptionBreaksAtOnce() throws InterruptedException {
    breakAndRejoin(start(), 8);
    assertEquals(
        List.of(500L, 1_000L, 2_000L, 4_000L, 8_000L, 16_000L, 30_000L, 30_000L), waitsInMillis);
  }

  @Test
  void theWaitIsShortAgainAfterASubscriptionThatLasted() throws InterruptedException {
    ScriptedSubscription member = breakAndRejoin(start(), 2);
    ConsumerFixture.turns(member, 1);
    time.skip(Duration.ofSeconds(30));
    breakAndRejoin(member, 1);
    assertEquals(List.of(500L, 1_000L, 500L), waitsInMillis);
  }

  @Test
  void theWaitIsShortAgainAfterASubscriptionThatAcknowledgedAMessage() throws InterruptedException {
    ScriptedSubscription member = breakAndRejoin(start(), 2);
    member.deliver("anna", "1");
    ConsumerFixture.awaitAccepted(member, "1");
    breakAndRejoin(member, 1);
    assertEquals(List.of(500L, 1_000L, 500L), waitsInMillis);
  }

  @Test
  void aRepeatedFailureIsLoggedOnceAndAnotherOneAtOnce() throws InterruptedException {
    ScriptedSubscription member = start();
    AtomicInteger joins = new AtomicInteger();
    broker.subscribing(() -> {
      if (joins.incrementAndGet() <= 3) {
        throw new TransportException(Verdict.REFUSED, NO_RIGHT);
      }
    });
    breakAndRejoin(breakAndRejoin(member, 3), new TransportException(Verdict.UNKNOWN, "cut"));
    assertTrue(joins.get() > 3);
    assertEquals(List.of(NO_RIGHT, "cut"), loggedFailures());
  }
}
