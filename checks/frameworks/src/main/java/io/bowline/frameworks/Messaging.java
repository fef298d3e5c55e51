// SPDX-License-Identifier: Apache-2.0
package io.bowline.frameworks;

import io.bowline.Bowline;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.transport.TopicSpec;

/** The part of a {@link Shop} that is the same in all frameworks but Spring. */
public final class Messaging {
  private Messaging() {}

  /** The message of an order. */
  public static Message message(String order) {
    return Message.to("orders").key("anna").text(order);
  }

  /** Starts the relay and the consumer, which end when the result is closed. */
  public static Bowline start(
      Surroundings surroundings, JdbcOutbox outbox, JdbcInbox inbox, InboxHandler billing) {
    Bowline bowline = Bowline.connect(surroundings.broker().address());
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing").deadLetters("orders.dead"));
    OutboxRelay.of(outbox, bowline.producer("shop")).start();
    bowline
        .consumer("orders", "billing")
        .deadLetters("orders.dead")
        .concurrency(1) // so that a thread with a broken transaction gets the next order too
        .start(inbox.handler(billing));
    return bowline;
  }
}
