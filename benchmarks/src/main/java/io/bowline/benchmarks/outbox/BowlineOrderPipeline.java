// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import java.sql.Connection;
import java.sql.SQLException;
import org.openjdk.jmh.annotations.Setup;

/** The recommended configuration: key sequences, an inbox and a gap store. */
final class BowlineOrderPipeline implements OrderPipeline {
  private final String topic;
  private final JdbcOutbox outbox;
  private final OutboxRelay relay;
  private final JdbcInbox inbox;
  private final ReliableConsumer consumer;

  BowlineOrderPipeline(Setup setup, boolean traced) {
    topic = setup.topic();
    JdbcOutbox plain = JdbcOutbox.in(setup.relayConnections().pool, topic).keySequences("shop");
    outbox = traced ? plain.observations(BenchmarkTracing.REGISTRY) : plain;
    Bowline sender =
        traced ? setup.relayConnections().tracedBowline : setup.relayConnections().bowline;
    relay = OutboxRelay.of(outbox, sender.producer("shop")).start();
    DelayedConnections far = setup.consumerConnections();
    inbox = JdbcInbox.in(far.pool, "billing-" + topic).open();
    consumer =
        (traced ? far.tracedBowline : far.bowline)
            .consumer(topic, "billing-" + topic)
            .concurrency(OutboxFixture.LANES)
            .gapStore(JdbcGapStore.in(far.pool))
            .start(
                inbox.handler(
                    (message, connection) ->
                        setup.billing().bill(connection, message.key().orElseThrow())));
  }

  @Override
  public void appendOrderMessage(Connection connection, String customer) throws SQLException {
    outbox.append(connection, Message.to(topic).key(customer).body(OutboxBenchmarkMessages.body()));
  }

  @Override
  public void close() {
    relay.close();
    consumer.close();
    inbox.close();
  }
}
