// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.ListenerRegistry;
import io.bowline.spring.engine.listener.IgnoredPropertyWarnings;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which messages the group of a listener gets. */
final class ListenerSelectionTest {
  static class Orders extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, tags = "${wanted:order.*}")
    void on(String body) {
      seen().add(body);
    }
  }

  private static void assertHandled(Billing billing, String... expected) {
    Message[] all =
        Stream.of("user.new", "order.paid", "mail.sent")
            .map(tag -> Billing.order(tag).tag(tag))
            .toArray(Message[]::new);
    billing.run(_ -> assertEquals(List.of(expected), billing.handle(all)));
  }

  @Test
  void aListenerGetsTheTagsOfItsAnnotationOrOfItsProperty() {
    assertHandled(new Billing(Orders.class), "order.paid");
    assertHandled(
        new Billing(Orders.class).with("bowline.listeners.billing.tags=user.#, mail.sent"),
        "user.new",
        "mail.sent");
  }

  static class Users extends Orders {
    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, tags = "user.*")
    void onUser(String body) {}
  }

  static class Guarded {
    @Nullable JdbcVersionGuard guard;

    @BowlineListener(topic = Billing.TOPIC, group = Billing.GROUP, tags = "user.*")
    void on(Received message) {}
  }

  @Test
  void tagsThatWouldLoseOrBlockMessagesEndTheStart() {
    new Billing(Users.class).isRefused("whose tags differ");
    new Billing(Guarded.class).isRefused("its bean has a version guard");
    new Billing(Orders.class).with("wanted=order*").isRefused("The tags of listener billing");
  }

  static class Audit extends Billing.Noting {
    @BowlineListener(topic = Billing.TOPIC, group = "audit")
    void on(String body) {
      seen().add(body);
    }
  }

  private static void assertNewGroupGets(String from, String... expected) {
    Billing billing =
        new Billing(Audit.class)
            .with("bowline.listener.auto-startup=false", "bowline.listeners.audit.from=" + from);
    billing.run(context -> {
      billing.send(Billing.order("old"));
      context.getBean(ListenerRegistry.class).start("audit");
      Patience.until(
          "it runs", () -> !context.getBean(ListenerRegistry.class).consumers("audit").isEmpty());
      billing.send(Billing.order("new"));
      Patience.until("it arrives", () -> billing.seen().contains("new"));
      assertEquals(List.of(expected), billing.seen());
    });
  }

  @Test
  void aStartThatTheTopicsOverrideIsNamedInAWarning() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing(Audit.class).with("bowline.listener.from=newest").run(_ -> {});
      new Billing(Orders.class).with("bowline.listener.from=oldest").run(_ -> {});
      assertThat(log.warnings(IgnoredPropertyWarnings.class)).doesNotContain("'from'");

      new Billing(Orders.class).with("bowline.listener.from=newest").run(_ -> {});
      assertThat(log.warnings(IgnoredPropertyWarnings.class))
          .contains("'from' of listener billing has no effect");
    }
  }

  @Test
  void aNewGroupStartsWhereItsPropertySays() {
    assertNewGroupGets("newest", "new");
    assertNewGroupGets("oldest", "old", "new");
    assertNewGroupGets("2020-03-01T12:00Z", "old", "new");
    new Billing(Audit.class).with("bowline.listener.from=latest").isRefused("write oldest, newest");
    new Billing(Audit.class)
        .with("bowline.listener.from=2999-01-01T00:00Z")
        .isRefused("in the future");
  }
}
