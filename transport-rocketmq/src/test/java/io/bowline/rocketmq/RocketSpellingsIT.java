// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Senders, consumers and operators who spell the dots in a name differently. */
@Tag("long")
final class RocketSpellingsIT {
  private final String name = "spelled" + UUID.randomUUID();
  private final String dead = name + ".dead";
  private final String group = name + "--billing";

  @Test
  void deadLettersKeepTheirIdsAndReachTheirGroupInAnySpelling() {
    List<Received> failed = new CopyOnWriteArrayList<>();
    List<Received> replayed = new CopyOnWriteArrayList<>();
    TopicSpec topic = TopicSpec.of(name + "--eu").lanes(1).groups(group).deadLetters(dead);
    try (Bowline bowline = Patience.connect(Servers.rocketmq().address() + "&await=1s")) {
      bowline.admin().ensure(topic);
      try (ReliableProducer shop = bowline.producer("shop").open();
          ReliableConsumer _ =
              bowline
                  .consumer(topic, group)
                  .start(order -> {
                    if (order.headers().containsKey("bowline-replays")) {
                      replayed.add(order);
                      return;
                    }
                    failed.add(order);
                    throw new Unprocessable("a bug");
                  })) {
        for (String id : List.of("a", "b", "c")) {
          shop.send(Message.to(name + ".eu").key("anna").id(id).text(id)).join();
        }
        Patience.until(
            "all are dead letters",
            () -> bowline.admin().backlog(dead, ReplayBuilder.reader(group)).messages() == 3);

        ReplayBuilder one = bowline.replay(name + "--dead", name + ".billing").ids(Set.of("b"));
        assertEquals(1, one.onlyToGroup().run(Patience.limit()).replayed());
        Patience.until("the group has its replay", () -> replayed.size() == 1);

        for (String spelling : List.of(group, name + ".billing")) {
          List<String> left = new ArrayList<>();
          bowline
              .replay(dead, spelling)
              .all()
              .read(Patience.limit(), letter -> left.add(letter.id()));
          assertEquals(List.of("a", "c"), left);
        }
      }
    }
    assertEquals(List.of("a", "b", "c"), failed.stream().map(Received::id).toList());
    assertEquals("b", replayed.getFirst().id());
    assertEquals(
        failed.get(1).formerId().orElseThrow(),
        replayed.getFirst().stamp().orElseThrow().id(),
        "the id by which earlier versions know the message");
  }
}
