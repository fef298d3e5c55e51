// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.engine.deleting.TransactionRateLimiter;
import io.bowline.spring.event.BowlineSenderTest;
import io.bowline.testkit.Patience;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

final class BowlineTesterTest {
  private final Shop shop = new Shop(false).with(BowlineTester.class);

  interface Event {}

  record Placed(int amount) implements Event {}

  record Cancelled(int amount) implements Event {}

  @Test
  void aChainOfListenersIsAwaitedToItsEnd() {
    OrderChain.isAwaitedToItsEnd(new Shop(false));
  }

  @Test
  void itReturnsTheValuesThatWereSentOrAppendedAndCommitted() {
    shop.with(BowlineSenderTest.Tracing.class)
        .run(context -> {
          BowlineTester tester = context.getBean(BowlineTester.class);
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", new Placed(1)).join();
          tester.awaitIdle(Patience.limit());
          inTransaction(
              context,
              status -> {
                outbox.append(Shop.TOPIC, "anna", new Placed(2));
                says(IllegalStateException.class, tester::awaitIdle, "still open");
                status.setRollbackOnly();
              });
          inTransaction(context, _ -> outbox.append(Shop.TOPIC, "anna", new Cancelled(3)));

          assertEquals(List.of(new Cancelled(3)), tester.sent(Shop.TOPIC, Cancelled.class));
          assertEquals(
              List.of(new Placed(1), new Cancelled(3)), tester.sent(Shop.TOPIC, Event.class));
          assertEquals("{\"amount\":1}", tester.sent(Shop.TOPIC, String.class).getFirst());
          assertEquals("anna", tester.sent(Shop.TOPIC).getFirst().key().orElseThrow());
          tester.clear();
          assertEquals(List.of(), tester.sent(Shop.TOPIC));
        });
  }

  @Test
  void itDoesNotWaitForTheRelaysNextDeletion() {
    shop.run(context -> {
      BowlineTester tester = context.getBean(BowlineTester.class);
      tester.awaitIdle(Patience.limit());
      postponeDeletions(context.getBean(MessagingComponents.class));

      TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
      inTransaction(context, _ -> outbox.append(Shop.TOPIC, "anna", new Placed(1)));
      tester.awaitIdle(Patience.limit());

      assertEquals(List.of(new Placed(1)), tester.sent(Shop.TOPIC, Placed.class));
    });
  }

  /** No setting changes the interval of deletions, so this reaches into the relay. */
  private static void postponeDeletions(MessagingComponents parts) {
    var start = parts.relaysByName().values().iterator().next().relay().orElseThrow();
    Object deleter = field(field(start.startedResource().orElseThrow(), "engine"), "rowDeleter");
    synchronized (deleter) {
      ((TransactionRateLimiter) field(deleter, "rateLimiter"))
          .delayNextTransaction(Duration.ofDays(1).toNanos());
    }
  }

  private static Object field(Object owner, String name) {
    return Objects.requireNonNull(ReflectionTestUtils.getField(owner, name));
  }

  @Test
  void itKeepsBinaryHeadersAndTombstones() {
    byte[] id = {0, -1};
    Message message = Message.to(Shop.TOPIC).header("a", "b").binaryHeader("id", id).withoutBody();
    shop.run(context -> {
      context.getBean(BowlineSender.class).send(message).join();
      Received sent = context.getBean(BowlineTester.class).sent(Shop.TOPIC).getFirst();
      assertArrayEquals(id, sent.binaryHeader("id").orElseThrow());
      assertArrayEquals(new byte[] {'b'}, sent.binaryHeader("a").orElseThrow());
      assertFalse(sent.raw().hasBody());
    });
  }

  @Test
  void itWaitsForScheduledMessagesThatAreDueOnly() {
    shop.property("bowline.outbox.scheduling", "true")
        .run(context -> {
          BowlineTester tester = context.getBean(BowlineTester.class);
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          Instant tomorrow = Instant.now().plus(Duration.ofDays(1));
          inTransaction(context, _ -> outbox.schedule(Shop.TOPIC, "anna", new Placed(1), tomorrow));
          inTransaction(
              context, _ -> outbox.schedule(Shop.TOPIC, "anna", new Placed(2), Instant.EPOCH));
          tester.awaitIdle(Patience.limit());
          assertEquals(List.of(new Placed(2)), tester.sent(Shop.TOPIC, Placed.class));
        });
  }

  static class Deductions {
    @BowlineListener(topic = Shop.TOPIC, group = "beans")
    void deduct(String beans) {}
  }

  @Test
  void aFailureSaysWhatStillWaits() {
    shop.with(Deductions.class)
        .run(context -> {
          BowlineTester tester = context.getBean(BowlineTester.class);
          Executable once = () -> tester.awaitIdle(Duration.ZERO);
          ListenerRegistry listeners = context.getBean(ListenerRegistry.class);
          listeners.pause("beans", "stocktaking");
          context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "1").join();
          says(AssertionError.class, once, "Group beans of topic beans.deduct: 1 messages");
          says(AssertionError.class, once, "stocktaking");

          listeners.stop("beans");
          tester.awaitIdle(Patience.limit());
          shop.broker.pause();
          var _ = context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "2");
          says(AssertionError.class, once, "Topic beans.deduct: 1 sends in flight");
          TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
          inTransaction(context, _ -> outbox.append(Message.to(Shop.TOPIC).text("3")));
          says(AssertionError.class, once, "Outbox trades: 1 messages are not sent");
          shop.broker.resume();
          tester.awaitIdle(Patience.limit());
        });
  }

  @Configuration(proxyBeanMethods = false)
  static class Unobserved {
    @Bean
    ObservationRegistry observations() {
      ObservationRegistry registry = ObservationRegistry.create();
      registry.observationConfig().observationPredicate((_, _) -> false);
      return registry;
    }
  }

  @Test
  void sendsThatAreNotObservedAreNotReportedAsNone() {
    shop.with(Unobserved.class)
        .run(context ->
            says(
                IllegalStateException.class,
                () -> context.getBean(BowlineTester.class).sent(Shop.TOPIC),
                "Do not disable Bowline's observations"));
  }

  @Test
  @Tag("long")
  void moreMessagesThanAreKeptAreReportedUntilItIsCleared() {
    shop.run(context -> {
      BowlineTester tester = context.getBean(BowlineTester.class);
      BowlineSender sender = context.getBean(BowlineSender.class);
      for (int n = 0; n <= TesterMessageRecorder.MAX_RECORDED_MESSAGES; n++) {
        var sent = sender.send(Message.to(Shop.TOPIC));
        if (n % 1_000 == 0) {
          sent.join();
        }
      }
      says(IllegalStateException.class, () -> tester.sent(Shop.TOPIC), "call clear()");
      tester.clear();
      assertEquals(List.of(), tester.sent(Shop.TOPIC));
    });
  }

  @Test
  void anApplicationThatDoesNotImportItHasNoPartOfIt() {
    new Shop(false)
        .run(context -> {
          for (Class<?> part :
              List.of(
                  BowlineTester.class,
                  TesterIdleWaiter.class,
                  TesterRecorderRegistrar.class,
                  ObservationRegistry.class)) {
            assertEquals(List.of(), List.of(context.getBeanNamesForType(part)));
          }
        });
  }

  private static void inTransaction(ApplicationContext context, Consumer<TransactionStatus> work) {
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(work);
  }

  private static void says(Class<? extends Throwable> type, Executable call, String text) {
    Throwable failure = assertThrows(type, call);
    assertTrue(failure.toString().contains(text), failure::toString);
  }
}
