// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** A group that starts at the newest message, on a broker that has no position for it. */
final class ForgottenGroupTest {
  private final GapStore progress = new InMemoryGapStore();

  private List<String> handledOnANewBroker() {
    List<String> handled = new CopyOnWriteArrayList<>();
    try (Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1));
      ReliableProducer producer = bowline.producer("shop").open();
      producer.send(Message.to("orders").key("anna").text("backlog")).join();
      bowline
          .consumer("orders", "billing")
          .fromNewest()
          .gapStore(progress)
          .start(message -> handled.add(message.text()));
      producer.send(Message.to("orders").key("anna").text("new")).join();
      Patience.until("the new message is handled", () -> handled.contains("new"));
    }
    return handled;
  }

  @Test
  void aGroupWhoseGapStoreHasProgressSkipsNoBacklog() {
    assertEquals(List.of("new"), handledOnANewBroker());
    assertEquals(List.of("backlog", "new"), handledOnANewBroker());
  }
}
