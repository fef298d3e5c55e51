// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.message.Message;
import io.bowline.message.Received;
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
    billing.run(context -> assertEquals(List.of(expected), billing.handle(all)));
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
}
