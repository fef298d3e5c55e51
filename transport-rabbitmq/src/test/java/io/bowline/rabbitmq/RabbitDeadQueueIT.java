// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A quorum queue without a leader, beside others that work. */
@Tag("long")
final class RabbitDeadQueueIT {
  private static final String FIND =
      "{ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<\"/\">>, queue, <<\"%s\">>)), ";

  /** Enough polls for several tries of the dead queue. */
  private static final int POLLS = 100;

  @Test
  void aQueueWithoutALeaderEndsNoOtherLaneAgainAndAgain() {
    try (LocalRabbit server = LocalRabbit.startNewest();
        Transport transport = Transports.open(Patience.config(server.address()))) {
      transport.admin().ensure(TopicSpec.of("dead").lanes(2).groups("g"));
      transport.admin().ensure(TopicSpec.of("well").lanes(1).groups("g"));
      String queue = RabbitNames.queue("dead", "g", 0);
      server.control(
          "eval", FIND.formatted(queue) + "ra:stop_server(quorum_queues, amqqueue:get_pid(Q)).");
      Diary diary = new Diary();
      try (Subscription well = transport.subscribe(new SubscriptionSpec("well", "g", 10), diary);
          Subscription dead =
              transport.subscribe(new SubscriptionSpec("dead", "g", 10), new Diary())) {
        assertEquals("beside", received(transport, dead, well, "dead", 1, "beside"));
        assertEquals("first", received(transport, well, dead, "well", 0, "first"));
        int before = diary.entries.size();
        for (int i = 0; i < POLLS; i++) {
          well.poll(1, Duration.ofMillis(50));
          dead.poll(1, Duration.ofMillis(50));
        }
        assertEquals(before, diary.entries.size(), () -> "of the healthy topic: " + diary.entries);
        server.control(
            "eval",
            FIND.formatted(queue) + "ra:restart_server(quorum_queues, amqqueue:get_pid(Q)).");
        assertEquals("back", received(transport, dead, well, "dead", 0, "back"));
      }
    }
  }

  /** A kill leaves the queue without a process, and the group without its queue of members. */
  @Test
  void ensureAndHealthNameAQueueWhoseCreationWasCutOffAndDeletingItCuresThem() {
    TopicSpec spec = TopicSpec.of("cut").lanes(2).groups("g");
    String dead = RabbitNames.queue("cut", "g", 1);
    try (LocalRabbit server = LocalRabbit.startNewest();
        Transport transport = Transports.open(Patience.config(server.address()))) {
      transport.admin().ensure(spec);
      server.control(
          "eval",
          FIND.formatted(dead) + "ra:force_delete_server(quorum_queues, amqqueue:get_pid(Q)).");
      server.control("delete_queue", RabbitNames.membersQueue("cut", "g"));

      String refusal =
          assertThrows(TransportException.class, () -> transport.admin().ensure(spec)).toString();
      assertTrue(refusal.contains("[" + dead + "]") && refusal.contains("delete_queue"), refusal);

      try (Subscription member =
          transport.subscribe(new SubscriptionSpec("cut", "g", 10), new Diary())) {
        Patience.until(
            "health names the queue and the cure",
            () -> {
              member.poll(1, Duration.ofMillis(50));
              return member.readFailure().orElse("").matches(".*" + dead + ".*delete_queue.*");
            },
            member::readFailure);
      }

      server.control("delete_queue", dead);
      Patience.until("the connection is open again", () -> isEnsured(transport, spec));
      try (Subscription member =
          transport.subscribe(new SubscriptionSpec("cut", "g", 10), new Diary())) {
        Patience.until(
            "a message is confirmed",
            () -> RabbitEnvironment.isConfirmed(transport.send(message("cut", 1, "cured"))));
        Patience.until("it arrives", () -> !member.poll(1, Duration.ofMillis(50)).isEmpty());
      }
    }
  }

  private static boolean isEnsured(Transport transport, TopicSpec spec) {
    try {
      return transport.admin().ensure(spec).isAsAsked();
    } catch (TransportException _) {
      return false;
    }
  }

  /** Sends until it is confirmed, and receives it, while the other subscription is polled too. */
  private static String received(
      Transport transport,
      Subscription reader,
      Subscription other,
      String topic,
      int lane,
      String text) {
    Patience.until(
        "a message to " + topic + " is confirmed",
        () -> {
          reader.poll(0, Duration.ofMillis(50));
          other.poll(0, Duration.ofMillis(50));
          return RabbitEnvironment.isConfirmed(transport.send(message(topic, lane, text)));
        });
    List<Delivery> got = new ArrayList<>();
    Patience.until(
        "a message of " + topic + " arrives",
        () -> {
          other.poll(0, Duration.ofMillis(50));
          return got.addAll(reader.poll(1, Duration.ofMillis(50)));
        });
    reader.accept(got.getFirst());
    return RabbitEnvironment.text(got.getFirst());
  }

  private static Outgoing message(String topic, int lane, String text) {
    return new Outgoing(
        UUID.randomUUID().toString(), topic, lane, "k", Map.of(), text.getBytes(UTF_8));
  }
}
