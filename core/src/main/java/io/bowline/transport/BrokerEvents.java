// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

/**
 * Receives events about the connections of a transport, in addition to the results of sends. They
 * become metrics, and stop producers while the broker accepts no messages. Called from any thread,
 * including a client's I/O thread: implementations must be thread-safe and return at once.
 *
 * <p>Connections and causes have names without secrets, always the same and few in number: {@code
 * publishing}, {@code consuming}; {@code memory alarm}.
 */
public interface BrokerEvents {
  /** Ignores all events. */
  BrokerEvents NONE =
      new BrokerEvents() {
        @Override
        public void lost(String connection, String why) {}

        @Override
        public void restored(String connection) {}

        @Override
        public void blocked(String cause, String why) {}

        @Override
        public void unblocked(String cause) {}
      };

  /** An existing connection was lost; not called when the transport closes it. */
  void lost(String connection, String why);

  /** A lost connection was restored. */
  void restored(String connection);

  /**
   * The broker or its client accepts no messages for now: a RabbitMQ alarm, a full buffer, too many
   * requests. Calling it again for the same cause only changes the reason.
   *
   * @param why a clause for people: {@code node rabbit@a is low on memory}
   */
  void blocked(String cause, String why);

  /**
   * Reports that this cause no longer keeps the broker from accepting messages; ignored if the
   * cause was not reported.
   */
  void unblocked(String cause);
}
