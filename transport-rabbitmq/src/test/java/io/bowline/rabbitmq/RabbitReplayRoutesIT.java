// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.consumer.MessageShed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.repair.engine.GroupResender;
import io.bowline.replay.ReplayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which queues a replay or a resend reaches. */
final class RabbitReplayRoutesIT {
  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String exchange = env.topic();
  private final String dead = exchange + "-dead";
  private final Bowline bowline = Patience.connect(env.server().address());
  private final ReliableProducer producer = bowline.producer("shop").open();

  @AfterEach
  void close() {
    bowline.close();
    env.close();
  }

  @Test
  void aReplayForOneGroupSparesTheOtherQueuesOfATopicExchange() throws IOException {
    createTopic("topic", "billing");
    assertReplaySpares("orders.new", "orders.#", "*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"direct", "Bowline's"})
  @Tag("long")
  void aReplayForOneGroupSparesTheOtherQueuesOfADirectExchange(String type) throws IOException {
    createTopic(type, "billing");
    assertReplaySpares("orders.new", "0");
  }

  private void assertReplaySpares(String... bindings) throws IOException {
    String shipping = plainQueue(bindings);
    env.plain().queueBind(RabbitNames.queue(exchange, "billing", 0), exchange, "orders.new");
    producer.send(order("ours")).join();
    env.plain().basicPublish(exchange, "orders.new", null, "theirs".getBytes(UTF_8));
    failUntilLetters(2);

    assertEquals(2, replay().run(Patience.limit()).replayed());

    assertEquals(Set.of("orders.new ours", "orders.new theirs"), Set.copyOf(handle(2)));
    assertEquals(2, env.plain().messageCount(shipping));
  }

  @Test
  @Tag("long")
  void aMessageKeepsItsTagThroughASecondDeathAndAReplayToAll() throws IOException {
    createTopic("topic", "billing");
    String shipping = plainQueue("orders.new");
    env.plain().basicPublish(exchange, "orders.new", null, "theirs".getBytes(UTF_8));
    failUntilLetters(1);
    replay().run(Patience.limit());
    failUntilLetters(1);
    assertEquals(1, env.plain().messageCount(shipping));

    replay().toAllGroups().run(Patience.limit());

    assertEquals(List.of("orders.new theirs"), handle(1));
    assertEquals(2, env.plain().messageCount(shipping));
  }

  @Test
  @Tag("long")
  void aLetterThatNamesNoGroupSparesTheOtherQueuesToo() throws IOException {
    createTopic("topic", "billing");
    String shipping = plainQueue("orders.new");
    producer.send(letter("moved")).join();

    assertEquals(1, replay().run(Patience.limit()).replayed());

    assertEquals(List.of("orders.new moved"), handle(1));
    assertEquals(0, env.plain().messageCount(shipping));
  }

  @Test
  @Tag("long")
  void aResentCopyKeepsItsTagAndSparesAQueueThatTakesAnyOneWord() throws IOException {
    createTopic("topic", "billing");
    String shipping = plainQueue("orders.new", "*");

    try (GroupResender resender = new GroupResender(bowline::producer, exchange, "billing")) {
      resender.send(order("lost")).join();
    }

    assertEquals(List.of("orders.new lost"), handle(1));
    assertEquals(0, env.plain().messageCount(shipping));
  }

  /** They would otherwise report its number as lost. */
  @Test
  @Tag("long")
  void aShedMessageInAReplayToAllPassesTheQueuesOfTheOtherGroups() throws IOException {
    createTopic("Bowline's", "billing", "mail");
    for (Class<?> reason : List.of(Unprocessable.class, MessageShed.class, Unprocessable.class)) {
      producer
          .send(
              letter("any")
                  .header(DeadLetterHeaders.GROUP, "billing")
                  .header(DeadLetterHeaders.EXCEPTION, reason.getName()))
          .join();
    }

    assertEquals(3, replay().toAllGroups().run(Patience.limit()).replayed());

    Patience.until(
        "all are queued", () -> bowline.admin().backlog(exchange, "mail").messages() == 3);
  }

  private void createTopic(String type, String... groups) throws IOException {
    if (!type.equals("Bowline's")) {
      env.plain().exchangeDeclare(exchange, type, true);
    }
    bowline.admin().ensure(TopicSpec.of(exchange).lanes(1).groups(groups).deadLetters(dead));
  }

  private String plainQueue(String... bindings) throws IOException {
    String queue = env.plain().queueDeclare().getQueue();
    for (String binding : bindings) {
      env.plain().queueBind(queue, exchange, binding);
    }
    return queue;
  }

  private Message order(String text) {
    return Message.to(exchange).key("anna").tag("orders.new").text(text);
  }

  private Message letter(String text) {
    return Message.to(dead)
        .key("anna")
        .tag("orders.new")
        .header(DeadLetterHeaders.TOPIC, exchange)
        .text(text);
  }

  private ReplayBuilder replay() {
    return bowline.replay(dead, "billing").all();
  }

  private void failUntilLetters(int count) {
    ReliableConsumer failing =
        bowline
            .consumer(exchange, "billing")
            .deadLetters(dead)
            .start(_ -> {
              throw new Unprocessable("not yet");
            });
    Patience.until(
        "all are dead", () -> bowline.admin().backlog(dead, "billing.replay").messages() == count);
    failing.close();
  }

  /** Returns the tag and the text of each message. */
  private List<String> handle(int count) {
    List<String> handled = new CopyOnWriteArrayList<>();
    ReliableConsumer consumer =
        bowline
            .consumer(exchange, "billing")
            .start(message -> handled.add(message.tag().orElse("-") + " " + message.text()));
    Patience.until("all are handled", () -> handled.size() == count, () -> handled);
    consumer.close();
    return handled;
  }
}
