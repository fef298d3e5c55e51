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
final class BowlineOrders implements OrderPath {
  private final String topic;
  private final JdbcOutbox outbox;
  private final OutboxRelay relay;
  private final JdbcInbox inbox;
  private final ReliableConsumer consumer;

  BowlineOrders(Setup setup, boolean traced) {
    topic = setup.topic();
    JdbcOutbox plain = JdbcOutbox.in(setup.relay().pool, topic).keySequences("shop");
    outbox = traced ? plain.observations(Traces.REGISTRY) : plain;
    Bowline sender = traced ? setup.relay().tracedBowline : setup.relay().bowline;
    relay = OutboxRelay.of(outbox, sender.producer("shop")).start();
    Route far = setup.consumer();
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
  public void announce(Connection connection, String customer) throws SQLException {
    outbox.append(connection, Message.to(topic).key(customer).body(Load.body()));
  }

  @Override
  public void close() {
    relay.close();
    consumer.close();
    inbox.close();
  }
}
