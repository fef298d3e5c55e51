// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.engine.ParallelTasks;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.engine.BatchingAdmin;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What the start of a service asks, and what it asks again. */
final class RabbitStartIT {
  private static final int LANES = 4;

  @AutoClose private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final String dead = topic + ".dead";
  private final TopicSpec spec = TopicSpec.of(topic).lanes(LANES).groups("g").deadLetters(dead);

  private static void start(Object admin, Set<String> topics, Runnable starts) {
    ((BatchingAdmin) admin).startConsumers(topics, starts);
  }

  @Test
  void aConsumerAsksOnlyForItsQueuesAfterItsTopicsWereEnsured() throws IOException {
    int port =
        Integer.parseInt(env.config().address().hosts(5672).getFirst().replaceFirst(".*:", ""));
    try (DeclarationCounter broker = new DeclarationCounter(port)) {
      Transport service = env.open(Patience.config(broker.address()));
      service.admin().ensure(spec);
      Runnable startConsumer =
          () -> {
            service.lanes(dead);
            service.capability(LetterQueues.class).orElseThrow().keepLetters(dead, "g");
            service.subscribe(new SubscriptionSpec(topic, "g", 10), new Diary()).close();
          };
      // It finds, declares, binds and counts each lane, finds and declares the queue of members,
      // and finds the queue of its dead letters.
      start(
          service.admin(),
          Set.of(topic, dead),
          () -> assertEquals(4 * LANES + 2 + 1, broker.countDuring(startConsumer)));
      // Later it asks for the exchange, its guard, the last lane and the one behind it.
      assertEquals(4, broker.countDuring(() -> service.lanes(topic)));
    }
  }

  @Test
  void theQueuesOfOnlyOneTopicAreCreatedAtATime() throws IOException {
    int port =
        Integer.parseInt(env.config().address().hosts(5672).getFirst().replaceFirst(".*:", ""));
    try (DeclarationCounter broker = new DeclarationCounter(port)) {
      Transport service = env.open(Patience.config(broker.address()));
      ParallelTasks.runConcurrently(
          List.of(topic + "a", topic + "b", topic + "c"),
          name -> service.admin().ensure(TopicSpec.of(name).lanes(LANES).groups("g")));
      assertEquals(1, broker.mostTopicsAtOnce());
    }
  }

  @Test
  void aQueueOfDeadLettersThatWasDeletedAfterTheEnsureIsCreatedAgain() {
    try (Bowline service = Patience.connect(env.server().address())) {
      service.admin().ensure(spec);
      start(
          service.admin(),
          Set.of(topic, dead),
          () -> {
            deleteQueue(RabbitNames.queue(dead, TopicSpec.replayGroup("g"), 0));
            service.consumer(spec, "g").start(_ -> {}).close();
          });
      assertEquals(1, service.admin().backlog(dead, TopicSpec.replayGroup("g")).lanes().size());
    }
  }

  private void deleteQueue(String name) {
    try {
      env.plain().queueDelete(name);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void whatWasMissingOrHasChangedIsReadAgain() {
    Transport service = env.open(env.config());
    start(
        service.admin(),
        Set.of(topic),
        () -> {
          Exception missing = assertThrows(TransportException.class, () -> service.lanes(topic));
          assertTrue(missing.toString().contains("no exchange of that name"), missing::toString);
          env.transport().admin().ensure(TopicSpec.of(topic).lanes(2));
          assertEquals(2, service.lanes(topic));
        });
    int before = 2;
    for (int lanes : new int[] {5, 3}) {
      start(service.admin(), Set.of(topic), () -> service.lanes(topic));
      ((RabbitTransport) env.transport()).delete(TopicSpec.of(topic).lanes(before));
      env.transport().admin().ensure(TopicSpec.of(topic).lanes(lanes));
      assertEquals(lanes, service.lanes(topic));
      before = lanes;
    }
  }
}
