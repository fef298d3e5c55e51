// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.servers.BrokerServer;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.Optional;

/**
 * The broker for a {@link TransportConformance}: how to connect to it, and how to make it fail. One
 * fixture serves all tests of a class, one after another.
 */
public interface BrokerFixture {

  /**
   * Creates a fixture for a running server. To override some of its methods, extend {@link
   * ServerFixture} instead.
   */
  static BrokerFixture of(BrokerServer server) {
    return new ServerFixture(server);
  }

  /** The configuration of the transport. Tests change only its timeouts. */
  TransportConfig config();

  /** {@link #config} with an address at which no broker answers. */
  TransportConfig nowhere();

  /** Connects to the broker. The test closes the transport. */
  default Transport connect(TransportConfig config) {
    return Transports.open(config);
  }

  /**
   * Starts another member of the group, which acknowledges the given number of deliveries and
   * leaves later ones unacknowledged. Returns once the member has subscribed.
   */
  OtherMember startMember(SubscriptionSpec spec, int deliveriesToAccept);

  /**
   * The broker's address for other processes, with credentials; they take everything else from
   * {@link #config}. Empty by default, for brokers in this JVM: tests that kill and restart
   * services are then skipped.
   */
  default Optional<String> address() {
    return Optional.empty();
  }

  /** Whether {@link #kill}, {@link #start}, {@link #pause} and {@link #resume} are supported. */
  boolean breakable();

  /** Kills the broker. */
  void kill();

  /**
   * Restarts a killed broker with the same data and address, and returns once it serves clients.
   */
  void start();

  /** Pauses the broker: connections stay open, but nothing is answered. */
  void pause();

  /** Resumes a paused broker. */
  void resume();

  /**
   * Access to the broker through a proxy, for tests that cut and freeze connections. They use its
   * address, and everything else from {@link #config}. Empty by default: they are then skipped.
   */
  default Optional<BrokerServer.Proxied> proxied() {
    return Optional.empty();
  }

  /**
   * Returns a way to cause the given kind of fault; if the result is empty, tests that need the
   * fault are skipped. By default the faults are those that {@link #breakable} and {@link #proxied}
   * support; override this method for others.
   */
  default Optional<BrokerFault> fault(FaultKind kind) {
    return BrokerFault.of(kind, this);
  }

  /**
   * A fault during which the broker confirms no send to this topic, for a cause that passes, while
   * other topics work. It is in effect when {@link BrokerFault#strike} returns, which may store
   * messages to find that out. Empty by default: tests that need it are then skipped.
   */
  default Optional<BrokerFault> topicOutage(String topic) {
    return Optional.empty();
  }

  /**
   * A {@link #topicOutage} of only one lane of a topic. Empty by default: tests then take the whole
   * topic offline.
   */
  default Optional<BrokerFault> laneOutage(String topic, int lane) {
    return Optional.empty();
  }

  /**
   * A new client of the broker that does not use Bowline, which the test closes. Empty by default:
   * tests that need one are then skipped.
   */
  default Optional<PlainClient> plainClient() {
    return Optional.empty();
  }

  /**
   * Removes all messages of a topic that this group has not received yet, in all lanes. No consumer
   * of the group is running.
   *
   * @return false if this is not supported, as by default: tests that need it are skipped
   */
  default boolean lose(String topic, String group) {
    return false;
  }

  /**
   * Deletes a topic while its consumers are running, and returns once it is deleted.
   *
   * @return false if this is not supported, as by default: tests that need it are skipped
   */
  default boolean deleteTopic(String topic) {
    return false;
  }

  /**
   * Deletes a group of a topic, with the messages that it has not received, while its consumers are
   * running.
   *
   * @return false if this is not supported, as by default: tests that need it are skipped
   */
  default boolean deleteGroup(String topic, String group) {
    return false;
  }

  /**
   * The longest wait for an expected event, {@link Patience#limit} by default. It must be longer
   * than the broker needs to notice that a member crashed.
   */
  default Duration patience() {
    return Patience.limit();
  }

  /**
   * How long a member keeps a delivery without renewing anything: 10 s. A test holds a message 1.5
   * times as long while it polls, and expects to keep it. Configure the transport's own limit in
   * {@link #config} accordingly, such as a session timeout or an invisible time.
   */
  default Duration lease() {
    return Duration.ofSeconds(10);
  }

  /** The size of a body that the broker refuses, in bytes: 64 MiB. */
  default int tooLarge() {
    return 64 * 1024 * 1024;
  }
}
