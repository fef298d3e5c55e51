// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.testkit.faults.FaultProxy;
import java.util.Optional;

/**
 * A running broker or database for tests, which can be killed and paused if it is {@link
 * #breakable()}.
 *
 * <p>Not thread-safe: only one test at a time may use these methods.
 */
public interface BrokerServer extends AutoCloseable {

  /** The address for clients: {@code kafka://127.0.0.1:9092}, or a JDBC URL of a database. */
  String address();

  /** A description of the server: "local process, Kafka 4.4.0". */
  String origin();

  /** Whether {@link #kill}, {@link #start}, {@link #pause} and {@link #resume} are supported. */
  boolean breakable();

  /** Kills the broker (SIGKILL), and returns once it has ended. */
  void kill();

  /** Restarts a killed broker with the same data and ports, and returns once it serves clients. */
  void start();

  /** Pauses the broker (SIGSTOP): connections stay open, but nothing is answered. */
  void pause();

  /** Resumes a paused broker (SIGCONT). */
  void resume();

  /**
   * Access to this broker through a proxy that can cut and freeze connections. Clients that connect
   * to its address use the proxy also for the addresses that the broker announces. Every call
   * returns the same proxy, also after a restart of the broker; it is closed with the server. Call
   * {@link FaultProxy#forward} after a test with faults. Empty if there is no proxy.
   */
  default Optional<Proxied> proxied() {
    return Optional.empty();
  }

  /**
   * A broker behind a proxy.
   *
   * @param address as {@link #address()}, but through the proxy
   * @param proxy the proxy
   */
  record Proxied(String address, FaultProxy proxy) {}

  /**
   * Ends the broker and deletes its data. A broker that was configured by its address is not
   * changed.
   */
  @Override
  void close();
}
