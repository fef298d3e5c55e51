// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.spring.ServiceHealthAggregator.HealthLevel;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;

/** A service whose broker is away when it starts. */
public final class BrokerAwayTest {
  private final Set<Thread> before = Thread.getAllStackTraces().keySet();

  public static class Worker extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void bill(String order) {
      seen().add(order);
    }
  }

  static class Sender {
    final ReliableProducer producer;

    Sender(Bowline bowline) {
      producer = bowline.producer("sender").open();
    }
  }

  /** The names of Bowline's threads that keep the JVM alive. */
  private List<String> keepingAlive() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> !thread.isDaemon() && !before.contains(thread))
        .map(Thread::getName)
        .filter(name -> name.startsWith("bowline"))
        .toList();
  }

  private static HealthLevel health(ApplicationContext context) {
    return ServiceHealthAggregator.of(context.getBean(MessagingComponents.class)).level();
  }

  @Test
  void aListenerKeepsTheJvmAliveUntilTheApplicationEnds() {
    Billing billing = new Billing(Worker.class).with("bowline.connect-timeout=1s");
    billing.broker.kill();
    billing.run(_ -> {
      assertThat(keepingAlive()).isNotEmpty();
      billing.broker.start();
      Patience.until(
          "the tries have ended",
          () -> keepingAlive().stream().noneMatch(name -> name.startsWith("bowline-start")));
      assertEquals(List.of("one"), billing.handle(Billing.order("one")));
      assertThat(keepingAlive()).isNotEmpty();
    });
    Patience.until("the JVM can end", () -> keepingAlive().isEmpty(), this::keepingAlive);
  }

  @Test
  void aRelayDoesNotKeepTheJvmAlive() {
    Shop shop = new Shop(false);
    shop.broker.kill();
    shop.run(_ -> assertThat(keepingAlive()).isEmpty());
  }

  @Test
  void anInjectedBowlineRejectsSendsUntilItHasConnected() {
    Shop shop = new Shop(false).with(Sender.class).property("bowline.outbox.name", "false");
    shop.broker.kill();
    shop.run(context -> {
      ReliableProducer producer = context.getBean(Sender.class).producer;
      Message message = Message.to(Shop.TOPIC).key("anna").text("100");
      Throwable failure =
          assertThrows(CompletionException.class, () -> producer.send(message).join());
      SendException rejected = assertInstanceOf(SendException.class, failure.getCause());
      assertEquals(Outcome.REJECTED, rejected.outcome());
      assertThrows(TransportException.class, context.getBean(Bowline.class)::admin);
      assertEquals(HealthLevel.DEGRADED, health(context));
      shop.broker.start();
      Patience.until("it connects by itself", () -> health(context) == HealthLevel.UP);
      assertEquals(List.of(), shop.broker.stored(Shop.TOPIC));
      producer.send(message).join();
      assertEquals(1, shop.broker.stored(Shop.TOPIC).size());
    });
  }

  @Test
  void aLazyConnectionIsPreparedUntilThatSucceedsAndThenNoMore() {
    AtomicInteger calls = new AtomicInteger();
    Bowline.Builder builder = Bowline.at("memory://lazy-" + UUID.randomUUID());
    try (Bowline lazy =
        builder.connectLazily(_ -> {
          if (calls.incrementAndGet() == 1) {
            throw new IllegalStateException("not yet");
          }
        })) {
      assertEquals(0, calls.get());
      assertThrows(IllegalStateException.class, lazy::admin);
      assertEquals(List.of(), lazy.admin().topics());
      assertEquals(List.of(), lazy.admin().topics());
      assertEquals(2, calls.get());
    }
  }

  @Test
  void closingALazyConnectionEndsTheWaitForIt() {
    InMemoryBroker broker = InMemoryBroker.named("lazy-" + UUID.randomUUID());
    CompletableFuture<Void> preparing = new CompletableFuture<>();
    CompletableFuture<Void> end = new CompletableFuture<>();
    Bowline lazy =
        Bowline.at(broker.address())
            .connectLazily(_ -> {
              preparing.complete(null);
              end.join();
            });
    try {
      CompletableFuture<?> call =
          CompletableFuture.supplyAsync(lazy::admin, work -> new Thread(work).start());
      Patience.until("it connects", preparing::isDone);
      lazy.close();
      Patience.until("the call ends", call::isDone);
      Throwable failure = assertThrows(CompletionException.class, call::join).getCause();
      assertEquals(Verdict.REFUSED, assertInstanceOf(TransportException.class, failure).verdict());
    } finally {
      end.complete(null);
    }
  }
}
