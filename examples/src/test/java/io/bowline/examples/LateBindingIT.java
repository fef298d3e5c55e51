// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A sender with a new tag is deployed before the service that binds that tag on RabbitMQ. */
@Tag("long")
final class LateBindingIT {
  private static final int KEYS = 30;

  private final String exchange = "shop-" + UUID.randomUUID();
  private final String address = Servers.rabbitmq().address();

  @Test
  void parkedKeysResumeInOrderOnceTheirTagIsBound() throws Exception {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:" + exchange + ";DB_CLOSE_DELAY=-1");
    JdbcSchema.of(database).create();
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop").keySequences("shop");
    ConnectionFactory plain = new ConnectionFactory();
    plain.setUri(address.replaceFirst("^rabbitmq(:[^?]*).*", "amqp$1"));
    try (Connection connection = plain.newConnection();
        Bowline bowline = Bowline.at(address).connectTimeout(Patience.connect()).connect()) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare(exchange, "topic", true);
      String queue = channel.queueDeclare().getQueue();
      channel.queueBind(queue, exchange, "paid");
      List<String> arrived = new CopyOnWriteArrayList<>();
      channel.basicConsume(
          queue, true, (_, got) -> arrived.add(new String(got.getBody(), UTF_8)), _ -> {});
      for (int key = 0; key < KEYS; key++) {
        append(outbox, key, "viewed");
        append(outbox, key, "paid");
      }
      append(outbox, KEYS, "misspelled");
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      Patience.until("all keys are parked", () -> outbox.pending().parked() == KEYS + 1);

      channel.queueBind(queue, exchange, "viewed");

      Patience.until("all have arrived", () -> arrived.size() >= 2 * KEYS, outbox::pending);
      for (int key = 0; key < KEYS; key++) {
        String of = key + " ";
        assertEquals(
            List.of(of + "viewed", of + "paid"),
            arrived.stream().filter(body -> body.startsWith(of)).toList());
      }
      Patience.until("only the misspelled one waits", () -> outbox.pending().rows() == 1);
    }
  }

  private void append(JdbcOutbox outbox, int key, String tag) throws Exception {
    Message message = Message.to(exchange).key("order-" + key).tag(tag).text(key + " " + tag);
    outbox.inTransaction(connection -> outbox.append(connection, message));
  }
}
