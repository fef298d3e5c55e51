// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendContext;
import io.bowline.producer.SendException;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.transport.Receipt;
import io.bowline.transport.Verdict;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

public final class BowlineSenderTest {
  private static final String NAME = "spring.application.name=shop";

  record Placed(int amount) {}

  record Cancelled(int amount) {}

  static class Orders extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(Placed order, Received message) {
      seen().add(List.of(order, message.headers().getOrDefault("trace", "none")));
    }

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(Cancelled order) {
      seen().add(order);
    }
  }

  /** Writes the name of the current observation into a header, as a tracer writes its ids. */
  @Configuration(proxyBeanMethods = false)
  public static class Tracing {
    @Bean
    ObservationRegistry observations() {
      ObservationRegistry registry = ObservationRegistry.create();
      registry
          .observationConfig()
          .observationHandler(
              new ObservationHandler<SendContext>() {
                @Override
                public void onStart(SendContext send) {
                  var parent = send.getParentObservation();
                  if (parent != null) {
                    String name = Objects.toString(parent.getContextView().getName());
                    send.getSetter().set(send.getCarrier(), "trace", name);
                  }
                }

                @Override
                public boolean supportsContext(Observation.Context context) {
                  return context instanceof SendContext;
                }
              });
      return registry;
    }
  }

  @Test
  void valuesReachTheMethodsOfTheirTypesWithTheTraceContext() {
    Billing billing = new Billing(Orders.class, Tracing.class).with(NAME);
    billing.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      Observation.createNotStarted("request", context.getBean(ObservationRegistry.class))
          .observe((Runnable) () -> sender.send(Billing.TOPIC, "anna", new Placed(3)).join());
      sender.send(Message.to(Billing.TOPIC).key("anna"), new Cancelled(3)).join();
      assertEquals(List.of(List.of(new Placed(3), "request"), new Cancelled(3)), billing.handle());
    });
  }

  static class Stamps extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP)
    void on(Received message) {
      seen()
          .add(message.stamp().map(stamp -> List.of(stamp.source(), stamp.epoch())).orElseThrow());
    }
  }

  @Test
  void allThreadsShareOneProducerWithTheNameOfTheService() {
    Billing billing = new Billing(Stamps.class).with("bowline.source=trades");
    billing.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      IntStream.range(0, 16)
          .mapToObj(_ ->
              CompletableFuture.supplyAsync(
                  () -> sender.send(Billing.TOPIC, null, "text").join(),
                  work -> new Thread(work).start()))
          .toList()
          .forEach(CompletableFuture::join);
      List<Object> producers = billing.handle().stream().distinct().toList();
      assertEquals(1, producers.size(), producers::toString);
      assertEquals("trades", ((List<?>) producers.getFirst()).getFirst());
      assertNull(billing.broker.stored(Billing.TOPIC).getFirst().key());
    });
  }

  @Test
  void aSendTakesNoNumberOfTheOutboxFromAVersionGuard() {
    Shop shop = new Shop(false).property("bowline.topics[0].dead-letters", "beans.dead");
    shop.run(context -> {
      context.getBean(BowlineSender.class).send(Shop.TOPIC, "anna", "sent").join();
      new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
          .executeWithoutResult(_ ->
              context
                  .getBean(TransactionalOutbox.class)
                  .append(Message.to(Shop.TOPIC).key("anna").text("appended")));
      List<String> applied = new CopyOnWriteArrayList<>();
      JdbcVersionGuard guard =
          JdbcVersionGuard.in(context.getBean(DataSource.class), "beans").throughOutbox().open();
      try (ReliableConsumer consumer =
          context
              .getBean(Bowline.class)
              .consumer(Shop.TOPIC, "beans")
              .deadLetters("beans.dead")
              .start(guard.handler((message, _) -> applied.add(message.text())))) {
        Patience.until(
            "both are acknowledged",
            () ->
                shop.broker.stored(Shop.TOPIC).size() == 2
                    && shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
        assertEquals(List.of("sent", "appended"), applied);
        assertEquals(List.of(), consumer.gaps());
      }
    });
  }

  /** Sends as late as a bean can, and waits for nothing. */
  static class LastWords implements Lifecycle, DisposableBean {
    final List<CompletableFuture<Receipt>> sends = new CopyOnWriteArrayList<>();
    private final BowlineSender sender;

    LastWords(BowlineSender sender) {
      this.sender = sender;
    }

    @Override
    public void start() {}

    @Override
    public void stop() {
      sends.add(sender.send(Billing.TOPIC, "anna", "stopped"));
    }

    @Override
    public boolean isRunning() {
      return sends.isEmpty();
    }

    @Override
    public void destroy() {
      sends.add(sender.send(Billing.TOPIC, "anna", "destroyed"));
    }
  }

  @Test
  void sendsUpToTheEndOfTheApplicationAreFlushedAndLaterOnesRejected() {
    Billing billing = new Billing(LastWords.class).with(NAME);
    List<LastWords> beans = new CopyOnWriteArrayList<>();
    billing.run(context -> {
      beans.add(context.getBean(LastWords.class));
      billing.broker.failNext(3, Verdict.NOT_STORED);
    });
    assertEquals(
        List.of("stopped", "destroyed"),
        billing.broker.stored(Billing.TOPIC).stream()
            .map(message -> new String(message.body(), UTF_8))
            .toList());
    assertRejected(beans.getFirst().sender.send(Billing.TOPIC, "anna", "late"), "has ended");
  }

  static class Sending {
    final BowlineSender sender;

    Sending(BowlineSender sender) {
      this.sender = sender;
    }
  }

  @Test
  void theApplicationStartsWhileTheBrokerIsAwayAndSendsOnceItIsBack() {
    Billing billing = new Billing(Sending.class).with(NAME, "bowline.connect-timeout=1s");
    billing.broker.kill();
    billing.run(context -> {
      BowlineSender sender = context.getBean(Sending.class).sender;
      assertRejected(sender.send(Billing.TOPIC, "anna", "early"), "no connection to the broker");
      billing.broker.start();
      // The first one may share an attempt to connect that began before.
      Patience.until(
          "a send is confirmed",
          () -> sender.send(Billing.TOPIC, "anna", "later").handle((_, e) -> e == null).join());
      assertEquals(1, billing.broker.stored(Billing.TOPIC).size());
    });
  }

  @Test
  void aServiceThatInjectsItNeedsAName() {
    new Billing(Sending.class).isRefused("set bowline.source or spring.application.name");
    new Billing().run(context -> context.getBean(BowlineSender.class));
  }

  private static void assertRejected(CompletableFuture<Receipt> sent, String why) {
    Throwable failure = assertThrows(CompletionException.class, sent::join).getCause();
    SendException rejected = assertInstanceOf(SendException.class, failure);
    assertEquals(Outcome.REJECTED, rejected.outcome());
    assertTrue(rejected.toString().contains(why), rejected::toString);
  }
}
