// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A filter skips no message because an operator or the broker gave it another routing key. */
final class RabbitMovedTagsIT {
  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final String queue = topic + "-inbox";
  private final String earlier = topic + "-earlier";
  private final Bowline bowline = Patience.connect(env.server().address());
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final List<String> handled = new CopyOnWriteArrayList<>();

  @BeforeEach
  void declare() throws IOException {
    env.plain().queueDeclare(queue, true, false, false, Map.of());
    bowline.admin().useQueue(topic, "g", queue);
  }

  @AfterEach
  void close() {
    bowline.close();
    env.close();
  }

  @Test
  void aMessageThatWasMovedToAQueueIsSkippedOnlyIfItsTagIsKnown() throws IOException {
    declareEarlier(Map.of());
    send("order.placed", "user.new");
    producer.send(Message.to(topic).text("untagged")).join();
    publish("user.old");

    move(earlier, 4, "", queue);

    assertHandled("order.placed as order.placed", "user.old as none");
  }

  @Test
  void aMessageThatWasMovedToAnExchangeIsWantedByTheTagThatItWasSentWith() throws IOException {
    declareEarlier(Map.of());
    env.plain().queueBind(queue, "amq.direct", queue);
    send("order.placed", "user.new");

    move(earlier, 2, "amq.direct", queue);

    assertHandled("order.placed as " + queue);
  }

  @Test
  void aMessageThatTheBrokerDeadLetteredIsWantedByItsEarlierRoutingKey() throws IOException {
    String retry = topic + "-retry";
    env.plain().exchangeDeclare(retry, "fanout", true);
    env.plain().queueBind(queue, retry, "");
    declareEarlier(
        Map.of(
            "x-dead-letter-exchange",
            retry,
            "x-dead-letter-routing-key",
            "again",
            "x-message-ttl",
            0));

    send("order.placed", "user.new");
    publish("order.paid");
    publish("user.old");
    awaitMessages(queue, 4);

    assertHandled("order.placed as again", "order.paid as again");
  }

  @Test
  void theLaneOfAMessageIsNoTagInAQueueThatIsBoundByTheTag() throws IOException {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(8));
    env.plain().queueBind(queue, topic, "order.placed");
    for (int key = 0; key < 4; key++) {
      producer.send(Message.to(topic).key("k" + key).tag("order.placed").text("one")).join();
    }

    String each = "one as order.placed";
    assertHandled(each, each, each, each);
  }

  @Test
  void aDeadLetterThatIsMovedBackKeepsItsTagOrStaysWithoutAKnownOne() throws IOException {
    String dead = topic + "-dead";
    env.plain().exchangeDeclare(topic, "topic", true);
    env.plain().queueBind(queue, topic, "#");
    bowline.admin().ensure(TopicSpec.of(dead).lanes(1).groups("g.replay"));
    send("order.placed");
    publish("order.paid");
    publish("user.old");
    env.plain().basicPublish("", queue, null, "direct".getBytes(UTF_8));
    String letters = RabbitNames.queue(dead, "g.replay", 0);
    ReliableConsumer failing =
        group()
            .deadLetters(dead)
            .start(_ -> {
              throw new Unprocessable("not yet");
            });
    awaitMessages(letters, 4);
    failing.close();

    move(letters, 4, "", queue);

    assertHandled("order.placed as order.placed", "order.paid as order.paid", "direct as none");
  }

  @Test
  void aDeadLetterThatIsMovedBackAndFailsAgainCanBeReplayed() throws IOException {
    String dead = topic + "-dead";
    TopicSpec spec = TopicSpec.of(topic).lanes(1).groups("own").deadLetters(dead);
    bowline.admin().ensure(spec);
    Map<String, Object> ofLetter =
        Map.of(
            DeadLetterHeaders.TOPIC,
            topic,
            DeadLetterHeaders.GROUP,
            "own",
            DeadLetterHeaders.DEATHS,
            "1");
    AMQP.BasicProperties letter = new AMQP.BasicProperties.Builder().headers(ofLetter).build();
    env.plain()
        .basicPublish("", RabbitNames.queue(topic, "own", 0), letter, "moved".getBytes(UTF_8));
    ReliableConsumer failing =
        bowline
            .consumer(spec, "own")
            .start(_ -> {
              throw new Unprocessable("not yet");
            });
    awaitMessages(RabbitNames.queue(dead, "own.replay", 0), 1);
    failing.close();
    bowline.consumer(spec, "own").start(message -> handled.add(described(message)));

    assertTrue(bowline.replay(dead, "own").all().run(Duration.ofSeconds(30)).complete());

    Patience.until("it is handled", () -> handled.contains("moved as none"), () -> handled);
  }

  private void declareEarlier(Map<String, Object> arguments) throws IOException {
    env.plain().exchangeDeclare(topic, "topic", true);
    env.plain().queueDeclare(earlier, true, false, false, arguments);
    env.plain().queueBind(earlier, topic, "#");
  }

  private void send(String... tags) {
    for (String tag : tags) {
      producer.send(Message.to(topic).tag(tag).text(tag)).join();
    }
  }

  private void publish(String routingKey) throws IOException {
    env.plain().basicPublish(topic, routingKey, null, routingKey.getBytes(UTF_8));
  }

  /** Publishes each message again with all its properties, as a shovel does. */
  private void move(String from, int count, String exchange, String key) throws IOException {
    awaitMessages(from, count);
    Channel shovel = env.plainChannel();
    shovel.basicConsume(
        from,
        true,
        (_, message) ->
            shovel.basicPublish(exchange, key, message.getProperties(), message.getBody()),
        _ -> {});
    awaitMessages(queue, count);
  }

  private void awaitMessages(String in, int count) {
    Patience.until(in + " has " + count + " messages", () -> count(in) == count, () -> count(in));
  }

  private long count(String in) {
    try {
      return env.plain().messageCount(in);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private ConsumerBuilder group() {
    ConsumerBuilder builder = bowline.consumer(topic, "g");
    ConsumerInternals.of(builder).orderAsReceived();
    return builder;
  }

  /** A last message shows that all before it were handled or skipped. */
  private void assertHandled(String... expected) throws IOException {
    env.plain().queueBind(queue, "amq.direct", "order." + topic);
    env.plain().basicPublish("amq.direct", "order." + topic, null, new byte[0]);
    group().tags("order.*").start(message -> handled.add(described(message)));
    String last = " as order." + topic;
    Patience.until("the last one is handled", () -> handled.contains(last), () -> handled);
    assertEquals(List.of(expected), handled.subList(0, handled.indexOf(last)));
  }

  private static String described(Received message) {
    return message.text() + " as " + message.tag().orElse("none");
  }
}
