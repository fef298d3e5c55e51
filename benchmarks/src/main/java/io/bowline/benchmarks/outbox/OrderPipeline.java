// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.outbox;

import java.sql.Connection;
import java.sql.SQLException;

/** Announces orders in their transactions, and bills each once, through an outbox and an inbox. */
interface OrderPipeline extends AutoCloseable {
  /** Adds a message to the open transaction of an order. */
  void appendOrderMessage(Connection connection, String customer) throws SQLException;

  @Override
  void close();

  /**
   * The topic, and the separate connections by which the relay and the consumer reach the database
   * and the broker.
   *
   * @param billing is called in the transaction of the inbox
   */
  record Setup(
      String topic,
      DelayedConnections relayConnections,
      DelayedConnections consumerConnections,
      InvoiceWriter billing) {}

  /** Writes the invoice for an order's message. */
  interface InvoiceWriter {
    void bill(Connection connection, String customer) throws SQLException;
  }
}
