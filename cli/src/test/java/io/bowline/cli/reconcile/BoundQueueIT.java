// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.reconcile;

import static io.bowline.cli.reconcile.ReconcileVerdictsIT.assertHas;
import static io.bowline.cli.reconcile.TestDatabase.Kind.POSTGRESQL;
import static io.bowline.cli.terminal.ExitStatus.PROBLEMS_FOUND;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.bowline.cli.RabbitTools;
import io.bowline.cli.Shell;
import io.bowline.cli.Shell.Result;
import io.bowline.cli.reconcile.ReconcileBrokersIT.Broker;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An order that the bindings of a group's queue leave out is not lost. */
@Tag("long")
final class BoundQueueIT {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aGroupWhoseBindingsHaveMatchedNothingYetGetsNoCopy(boolean isExistingQueue)
      throws Exception {
    String broker = Broker.RABBITMQ.address();
    TestDatabase database = new TestDatabase(POSTGRESQL);
    try (Shop shop = new Shop(broker, database, database);
        Connection connection = ReconcileBrokersIT.connectPlainly(broker)) {
      RabbitTools.declareTopicExchange(broker, shop.topic, shop.topic + "-all");
      String queue = shop.topic + "-refunds";
      Channel channel = connection.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of());
      channel.queueBind(queue, shop.topic, "refunded");
      String address =
          isExistingQueue
              ? "%s&queue.%s/%s=%s".formatted(broker, shop.topic, shop.group, queue)
              : broker;

      if (isExistingQueue) {
        try (OwnCheck check = new OwnCheck(shop, address, same -> same)) {
          sendUnmatchedOrder(shop);
          check.awaitChecks();
          assertEquals(Double.NaN, check.gauge("missing"));
        }
      } else {
        shop.start(
            shop.bowline.consumer(shop.topic, shop.group).tags("refunded"), shop.invoicing());
        sendUnmatchedOrder(shop.awaitRecordOf(shop.group));
        shop.stopBilling();
      }

      String[] command = shop.command("--resend");
      Result result =
          Shell.run(
              Stream.of(command)
                  .map(word -> word.equals(broker) ? address : word)
                  .toArray(String[]::new));
      assertEquals(PROBLEMS_FOUND, result.status(), result::toString);
      assertHas(result.err(), "bindings");
      assertEquals(0, channel.messageCount(queue));
    }
  }

  private static void sendUnmatchedOrder(Shop shop) {
    shop.awaitLaterMillisecond().deploySender().send(List.of(shop.order("a").tag("placed")));
  }
}
