// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.BowlineSender;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.engine.listener.Listener;
import io.bowline.testkit.Patience;
import io.bowline.versions.EventVersions.Cancelled;
import io.bowline.versions.EventVersions.Placed;
import io.bowline.versions.EventVersions.PlacedWithChannel;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ApplicationContext;

/** Two versions of a service run side by side, while their events change. */
final class ChangingEventsTest {
  private static final String SNAKE_CASE = "spring.jackson.property-naming-strategy=SNAKE_CASE";

  @AutoClose private final ConnectionLog log = new ConnectionLog();

  static class Old extends Billing.Noting {
    @BowlineListener(group = Billing.GROUP, deadLetters = Billing.DEAD)
    void bill(Placed event) {
      seen().add(event);
    }
  }

  static class New extends Billing.Noting {
    @BowlineListener(group = "${group}", deadLetters = Billing.DEAD)
    void bill(PlacedWithChannel event) {
      seen().add(event);
    }

    @BowlineListener(group = "${group}", deadLetters = Billing.DEAD)
    void refund(Cancelled event) {
      seen().add(event);
    }
  }

  private final Billing old = new Billing(Old.class);

  /** Has a group of its own, so that both versions get every message. */
  private final Billing next =
      new Billing(New.class).with("bowline.address=" + old.broker.address(), "group=next");

  private static Message message(ApplicationContext sender, Object event) {
    return sender.getBean(BowlineSender.class).message(event);
  }

  private void assertNextGets(Object... events) {
    Patience.until("the new version has them", () -> next.seen().size() >= events.length);
    assertEquals(List.of(events), next.seen());
  }

  @Test
  void aNewFieldIsIgnoredByTheOldVersionAndNullInOldMessages() {
    Placed placed = new Placed("anna", "EUR");
    PlacedWithChannel withChannel = new PlacedWithChannel("anna", "EUR", "web");
    old.run(first ->
        next.run(second -> {
          assertEquals(
              List.of(placed, placed),
              old.handle(message(first, placed), message(second, withChannel)));
          assertNextGets(new PlacedWithChannel("anna", "EUR", null), withChannel);
        }));
  }

  @Test
  void aNewTypeThatReachesTheOldVersionIsReplayedToTheNewOne() {
    next.with("group=" + Billing.GROUP, "bowline.listener.auto-startup=false")
        .run(second -> {
          old.run(_ -> assertEquals(List.of(), old.handle(message(second, new Cancelled("anna")))));
          assertThat(old.deadLetters())
              .singleElement()
              .asString()
              .contains("cancelled")
              .doesNotContain("skip");
          second.getBean(ListenerRegistry.class).start(Billing.GROUP);
          second
              .getBean(Bowline.class)
              .replay(Billing.DEAD, Billing.GROUP)
              .all()
              .run(Patience.limit());
          assertNextGets(new Cancelled("anna"));
        });
  }

  @Test
  void aSkippedTypeGetsOneWarningUnlessTheServiceHasItsClass() {
    old.with("bowline.listener.unknown-types=skip")
        .run(first -> {
          Message unknown = Billing.order("{}").type("rated");
          old.handle(unknown, unknown, message(first, new Cancelled("anna")));
          assertThat(log.warnings(Listener.class).lines())
              .singleElement()
              .asString()
              .contains("rated", "an empty method")
              .doesNotContain("formerTypes");
        });
  }

  @ParameterizedTest
  @CsvSource({"kafka,billing,true", "rabbitmq,billing,false", "rabbitmq,'billing,next',true"})
  void aNewGroupGetsEarlierEventsOnRabbitMqOnlyIfItWasListed(
      String broker, String groups, boolean getsEarlier) {
    String address = "bowline.address=" + old.broker.address() + "?limits=" + broker;
    old.with(address, "bowline.topics[0].groups=" + groups)
        .run(first -> {
          old.handle(message(first, new Placed("anna", "EUR")));
          next.with(address)
              .run(_ -> {
                old.handle(message(first, new Placed("anna", "USD")));
                Patience.until(
                    "it has the later one",
                    () -> next.seen().contains(new PlacedWithChannel("anna", "USD", null)));
                assertEquals(getsEarlier ? 2 : 1, next.seen().size());
              });
        });
  }

  @Test
  void aChangedMapperIsReadWithAliasesAndRefusedWithout() {
    old.run(_ ->
        next.run(_ ->
            new Billing()
                .with(SNAKE_CASE)
                .run(sender -> {
                  Message snake = message(sender, new Placed("anna", "EUR"));
                  assertEquals(List.of(), old.handle(snake, snake));
                  PlacedWithChannel whole = new PlacedWithChannel("anna", "EUR", null);
                  assertNextGets(whole, whole);
                  assertThat(old.deadLetters())
                      .hasSize(2)
                      .allMatch(reason -> reason.contains("'customerId' in another spelling"));
                })));
  }
}
