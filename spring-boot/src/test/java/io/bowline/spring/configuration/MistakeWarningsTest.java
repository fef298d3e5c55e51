// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.engine.codec.EventClassRegistry;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Each mistake is logged, and the nearest right program is not. */
final class MistakeWarningsTest {
  private final String topic = "topic-" + UUID.randomUUID();
  @AutoClose private final ConnectionLog log = new ConnectionLog();

  @BowlineEvent(topic = "mistakes.twice", type = "placed", key = "number")
  record Placed(int number) {}

  @BowlineEvent(topic = "mistakes.keys", type = "paid", key = "number")
  record Paid(int number) {}

  @BowlineEvent(topic = "mistakes.keys", type = "cancelled")
  record Cancelled(int number) {}

  @BowlineEvent(topic = "mistakes.no-keys", type = "viewed")
  record Viewed(int number) {}

  /** Fails once, and sends to the topic that the body names, at the time that the key names. */
  static class Forwarder {
    private final BowlineSender sender;

    Forwarder(BowlineSender sender) {
      this.sender = sender;
    }

    @BowlineListener(topic = Shop.TOPIC, group = "beans", inbox = true)
    public void forward(Received order) {
      Runnable send = () -> sender.send(Message.to(order.text())).join();
      if (order.key().orElseThrow().equals("inside")) {
        send.run();
      } else {
        runAfterCompletion(send);
      }
      if (order.attempt() == 1) {
        throw new IllegalStateException("out of stock");
      }
    }
  }

  private static void runAfterCompletion(Runnable task) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            task.run();
          }
        });
  }

  private List<String> warningsWith(String text) {
    return log.warnings().stream().filter(line -> line.contains(text)).toList();
  }

  private Shop shop(boolean jpa) {
    return new Shop(jpa).property("bowline.topics[1].name", topic);
  }

  private static void commit(ApplicationContext context, Runnable work) {
    context.getBean(TransactionTemplate.class).executeWithoutResult(status -> work.run());
  }

  private static void rollBack(ApplicationContext context, Runnable work) {
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(
            status -> {
              work.run();
              status.setRollbackOnly();
            });
  }

  private void handle(Shop shop, ApplicationContext context, String key) {
    context.getBean(BowlineSender.class).send(Shop.TOPIC, key, topic).join();
    Patience.until("it is handled", () -> shop.broker.unaccepted(Shop.TOPIC, "beans") == 0);
  }

  @ParameterizedTest(name = "JPA: {0}")
  @ValueSource(booleans = {false, true})
  void aDirectSendIsLoggedIfItsTransactionRollsBack(boolean jpa) {
    shop(jpa)
        .run(
            context -> {
              Runnable send =
                  () -> context.getBean(BowlineSender.class).send(Message.to(topic)).join();
              commit(context, send);
              rollBack(context, () -> runAfterCompletion(send));
              rollBack(
                  context,
                  () -> context.getBean(TransactionalOutbox.class).append(Message.to(topic)));
              assertEquals(List.of(), warningsWith("direct send"));
              rollBack(context, send);
              assertEquals(1, warningsWith("direct send to topic " + topic).size());
            });
  }

  @Test
  void aDirectSendIsLoggedIfItsListenerIsRetried() {
    Shop shop = shop(false).with(Forwarder.class);
    shop.run(
        context -> {
          handle(shop, context, "afterwards");
          assertEquals(List.of(), warningsWith("direct send"));
          handle(shop, context, "inside");
          assertEquals(1, warningsWith("direct send to topic " + topic).size());
        });
  }

  @Test
  void aFailedSendIsLoggedOnceAndNotAsASurvivor() {
    shop(false)
        .run(
            context ->
                rollBack(
                    context,
                    () ->
                        assertThrows(
                            CompletionException.class,
                            context.getBean(BowlineSender.class).send(Message.to("missing"))
                                ::join)));
    assertThat(warningsWith("topic missing"))
        .singleElement()
        .asString()
        .contains("was not confirmed");
  }

  @Test
  void theSameEventIsLoggedIfOneTransactionAppendsAndPublishesIt() {
    List<Placed> orders = IntStream.range(0, 100).mapToObj(Placed::new).toList();
    shop(false)
        .run(
            context -> {
              TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
              Placed first = orders.get(0);
              commit(context, () -> outbox.append(first));
              commit(
                  context,
                  () -> {
                    context.publishEvent(first);
                    outbox.append(new Placed(0));
                    outbox.append(topic, "copy", first);
                  });
              assertEquals(List.of(), warningsWith("gets it twice"));
              commit(
                  context,
                  () -> {
                    orders.forEach(outbox::append);
                    orders.forEach(context::publishEvent);
                  });
              assertThat(warningsWith("gets it twice"))
                  .singleElement()
                  .asString()
                  .contains("$Placed");
            });
  }

  @Test
  void anEventWithoutAKeyIsLoggedOnlyBesideOneWithAKey() {
    new Billing()
        .run(
            context -> {
              EventClassRegistry events = context.getBean(EventClassRegistry.class);
              List.of(Cancelled.class, Viewed.class, Placed.class).forEach(events::register);
              assertEquals(List.of(), warningsWith("has no key"));
              events.register(Paid.class);
            });
    assertThat(warningsWith("has no key"))
        .singleElement()
        .asString()
        .contains("$Cancelled has no key", "$Paid");
  }
}
