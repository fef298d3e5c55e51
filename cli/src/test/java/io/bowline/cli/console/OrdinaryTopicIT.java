// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.cli.Shell;
import io.bowline.cli.console.ConsoleVisit.Answer;
import io.bowline.cli.terminal.ExitStatus;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator names a topic that a group reads, where its dead-letter topic is meant. */
final class OrdinaryTopicIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final String dead = topic + "-dead";
  private final String group = "billing-" + topic;

  private void handleAnOrder(Bowline bowline) {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups(group).deadLetters(dead));
    Set<String> handled = ConcurrentHashMap.newKeySet();
    ReliableConsumer consumer =
        bowline.consumer(topic, group).start(order -> handled.add(order.id()));
    bowline.producer("shop").open().send(Message.to(topic).id("a").text("order")).join();
    Patience.until("the order is handled", () -> handled.contains("a"));
    consumer.close(Patience.limit());
  }

  private Shell.Result run(String action, String address, String named, String... options) {
    Stream<String> words = Stream.of("dead-letters", action, address, named, group, "--all");
    return Shell.run(
        Shell.patient(Stream.concat(words, Stream.of(options)).toArray(String[]::new)));
  }

  /** On RabbitMQ the topic has no queue for dead letters, which is refused for that reason. */
  @ParameterizedTest
  @ValueSource(strings = {"Kafka", "RocketMQ"})
  void itsMessagesAreNotTakenForDeadLetters(String broker) {
    String address = (broker.equals("Kafka") ? Servers.kafka() : Servers.rocketmq()).address();
    String refusal = "Topic %s looks like an ordinary one".formatted(topic);
    try (Bowline bowline = Patience.connect(address);
        ConsoleVisit console =
            new ConsoleVisit(Map.of(), Shell.patient(address, topic, "--allow-changes"))) {
      handleAnOrder(bowline);
      Patience.until(
          "the broker lists the group", () -> bowline.admin().groups(topic).contains(group));

      String ofGroup = "?topic=%s&group=%s".formatted(topic, group);
      console.open("/dead-letters/causes" + ofGroup).says(refusal);
      Answer plan = console.submit("/dead-letters/discard" + ofGroup, "").says(refusal);
      assertFalse(plan.body().contains("/confirm"));
      Shell.Result first =
          Shell.run(Shell.patient("dead-letters", "list", address, topic, group, "--limit=1"));
      assertTrue(first.status() == ExitStatus.OK && first.err().contains(refusal), first::toString);
      for (String action : List.of("discard", "replay")) {
        Shell.Result refused = run(action, address, topic);
        assertEquals(ExitStatus.PROBLEMS_FOUND, refused.status(), refused::toString);
        assertTrue(refused.err().contains(refusal), refused::toString);
      }
      assertEquals(List.of(group), bowline.admin().groups(topic));
    }
  }

  @Test
  void theDeadLettersOfAnotherProgramCanBeDiscarded() {
    String address = Servers.kafka().address();
    try (Bowline bowline = Patience.connect(address)) {
      handleAnOrder(bowline);
      bowline.producer("other").open().send(Message.to(dead).text("order")).join();

      for (Shell.Result done :
          List.of(run("discard", address, dead), run("discard", address, topic, "--join"))) {
        assertEquals(ExitStatus.OK, done.status(), done::toString);
        assertTrue(done.out().contains("1 discarded"), done::toString);
      }
    }
  }
}
