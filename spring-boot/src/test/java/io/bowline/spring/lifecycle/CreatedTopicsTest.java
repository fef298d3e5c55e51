// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ConsumerCustomizer;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.Shop;
import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.support.TransactionTemplate;

/** Topics, groups and dead-letter topics follow from listeners and declared events. */
final class CreatedTopicsTest {
  private static final String ALWAYS = "bowline.create-topics=always";

  @BowlineEvent(topic = "parcels", type = "parcel.shipped")
  record Shipped() {}

  static class Parcels extends Billing.Noting {
    @BowlineListener(group = "tracking", deadLetters = "parcels.dead")
    void track(Shipped event) {
      seen().add(event);
    }
  }

  private static BrokerAdmin admin(ApplicationContext context) {
    return context.getBean(Bowline.class).admin();
  }

  @Test
  void inMemoryEvenAStoppedListenerGetsItsTopicGroupAndDeadLetters() {
    new Billing(Parcels.class)
        .with("bowline.listener.auto-startup=false")
        .run(context -> {
          assertEquals(List.of("tracking"), admin(context).groups("parcels"));
          assertEquals(List.of("tracking.replay"), admin(context).groups("parcels.dead"));
        });
    new Billing(Parcels.class).with("bowline.create-topics=never").isRefused("ensure it first");
  }

  @AutoConfigurationPackage
  static class Scanning {}

  @Test
  void theTopicOfAnEventIsCreatedAtTheStartOrElseAtItsFirstUse() {
    new Billing(Scanning.class)
        .run(context -> assertThat(admin(context).topics()).contains("parcels"));
    Billing billing = new Billing().with("bowline.source=shop");
    billing.run(context -> {
      BowlineSender sender = context.getBean(BowlineSender.class);
      sender.send(Billing.order("opens the producer")).join();
      assertThat(admin(context).topics()).doesNotContain("parcels");
      sender.send(new Shipped()).join();
      assertEquals(1, billing.broker.stored("parcels").size());
    });
  }

  @Test
  void anEntryAddsWhatTheCodeDoesNotSay() {
    String[] entry = {
      ALWAYS,
      "bowline.topics[1].name=parcels",
      "bowline.topics[1].lanes=3",
      "bowline.topics[1].dead-letter-retention=30d"
    };
    new Billing(Parcels.class)
        .with(entry)
        .run(context ->
            assertTrue(
                admin(context)
                    .plan(
                        TopicSpec.of("parcels")
                            .lanes(3)
                            .groups("tracking")
                            .deadLetters("parcels.dead"))
                    .isAsAsked()));
    new Billing().with(entry).isRefused("but no dead-letter topic");
  }

  static class FromNewest {
    @Bean
    static ConsumerCustomizer newest() {
      return (consumer, _) -> consumer.fromNewest();
    }
  }

  @Test
  void anExistingTopicKeepsItsLanesAndANewGroupItsStart() {
    for (Billing billing :
        List.of(
            new Billing(Parcels.class).with("bowline.listener.from=newest"),
            new Billing(Parcels.class, FromNewest.class))) {
      try (Bowline earlier = Bowline.connect(billing.broker.address())) {
        earlier.admin().ensure(TopicSpec.of("parcels").lanes(2));
        earlier.producer("earlier").open().send(Message.to("parcels").text("{}")).join();
      }
      billing
          .with(ALWAYS)
          .run(context -> {
            assertEquals(2, admin(context).plan(TopicSpec.of("parcels")).lanes());
            assertEquals(0, billing.broker.unaccepted("parcels", "tracking"));
            assertEquals(List.of(), billing.seen());
          });
    }
  }

  /** Sends before listeners start, as a relay does. */
  static class EarlySender implements SmartLifecycle {
    private final ApplicationContext context;
    private List<String> groups = List.of();

    EarlySender(ApplicationContext context) {
      this.context = context;
    }

    @Override
    public void start() {
      context.getBean(BowlineSender.class).send(new Shipped()).join();
      assertEquals(List.of(), context.getBean(ListenerRegistry.class).consumers("tracking"));
      groups = admin(context).groups("parcels");
    }

    @Override
    public void stop() {}

    @Override
    public boolean isRunning() {
      return false;
    }

    @Override
    public int getPhase() {
      return 0;
    }
  }

  @Test
  void groupsExistBeforeTheFirstSend() {
    new Billing(Parcels.class, EarlySender.class)
        .with(ALWAYS, "bowline.source=shop")
        .run(context ->
            assertEquals(List.of("tracking"), context.getBean(EarlySender.class).groups));
  }

  @Test
  void aBrokerThatIsAwayAtTheStartGetsTheTopicsLater() {
    Billing billing = new Billing(Parcels.class).with("bowline.connect-timeout=1s");
    billing.broker.kill();
    billing.run(context -> {
      billing.broker.start();
      Patience.until(
          "it listens",
          () -> !context.getBean(ListenerRegistry.class).consumers("tracking").isEmpty());
      assertThat(admin(context).topics()).contains("parcels", "parcels.dead");
    });
  }

  @Test
  void theFirstAppendOfAnEventDoesNotWaitForABrokerThatIsAway() {
    Shop shop = new Shop(false).property("bowline.connect-timeout", "1h");
    shop.run(context -> {
      shop.broker.kill();
      try {
        var append =
            CompletableFuture.runAsync(() ->
                context
                    .getBean(TransactionTemplate.class)
                    .executeWithoutResult(_ -> context.publishEvent(new Shipped())));
        Patience.until("the transaction has ended", append::isDone);
        append.join();
      } finally {
        shop.broker.start();
      }
      Patience.until(
          "it is sent",
          () ->
              admin(context).topics().contains("parcels")
                  && shop.broker.stored("parcels").size() == 1);
    });
  }

  @Test
  void anOwnerThatStartsAfterASubscriberUsesItsLanesWithAWarning() {
    Billing subscriber = new Billing(Parcels.class).with(ALWAYS);
    subscriber.run(_ -> {});
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing()
          .with(
              "bowline.address=" + subscriber.broker.address(),
              "bowline.topics[1].name=parcels",
              "bowline.topics[1].lanes=16",
              "bowline.topics[1].groups=shipping")
          .run(context ->
              assertThat(admin(context).groups("parcels")).contains("shipping", "tracking"));
      assertThat(log.warnings())
          .anyMatch(line -> line.matches("Topic parcels exists with 8 lanes.* 16.*"));
    }
  }
}
