// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.Bowline;
import io.bowline.engine.LateStart;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection to the broker. It is made at the start of the application, before anything that
 * uses it; if the broker is away then, the application starts all the same, and it is tried again
 * in the background. Thread-safe.
 */
public final class BrokerConnection extends PhasedLifecycle
    implements Supplier<Bowline>, AutoCloseable {
  public static final String SET_ADDRESS_ADVICE =
      "Set bowline.address, spring.kafka.bootstrap-servers or spring.rabbitmq.host";

  private static final Logger log = LoggerFactory.getLogger(BrokerConnection.class);

  private final @Nullable Supplier<Bowline> broker;
  private final String brokerKind;
  private final Runnable connectAction;
  private final Runnable disconnectAction;
  final ShutdownTimeBudget shutdownTime;
  private volatile @Nullable LateStart<AutoCloseable> backgroundConnectAttempts;
  private volatile boolean brokerReached;

  /**
   * Creates the connection without connecting yet.
   *
   * @param broker returns the broker, connected or not; null if no address is known
   * @param brokerKind the kind of broker; empty if it is unknown
   * @param connectAction reaches and prepares the broker; called again after it threw
   */
  public BrokerConnection(
      @Nullable Supplier<Bowline> broker,
      String brokerKind,
      Runnable connectAction,
      Runnable disconnectAction,
      ShutdownTimeBudget shutdownTime) {
    super(LifecyclePhases.BROKER_CONNECTION);
    this.shutdownTime = shutdownTime;
    this.broker = broker;
    this.brokerKind = brokerKind;
    this.connectAction = connectAction;
    this.disconnectAction = disconnectAction;
  }

  /**
   * The broker, connected.
   *
   * @throws TransportException if it is away, or the application has ended
   * @throws IllegalStateException if there is no address
   */
  @Override
  public Bowline get() {
    Supplier<Bowline> known = requireBroker();
    connectIfNeeded();
    return known.get();
  }

  /** Returns the broker even while it is unreachable, after a first attempt to connect. */
  public Bowline getEvenIfUnreachable() {
    Supplier<Bowline> known = requireBroker();
    connectOrRetryInBackground();
    return known.get();
  }

  private Supplier<Bowline> requireBroker() {
    if (broker == null) {
      throw new IllegalStateException("There is no address of a broker. " + SET_ADDRESS_ADVICE);
    }
    return broker;
  }

  private void connectIfNeeded() {
    if (!brokerReached) {
      connectAction.run();
      brokerReached = true;
    }
  }

  /**
   * Makes the first attempt to connect.
   *
   * @throws RuntimeException if another would not help: a setting is wrong, or the broker refuses
   *     the user
   */
  private synchronized void connectOrRetryInBackground() {
    if (backgroundConnectAttempts != null) {
      return;
    }
    try {
      connectIfNeeded();
    } catch (TransportException away) {
      if (away.verdict() == Verdict.REFUSED) {
        throw away;
      }
      log.warn("The broker is away. The application starts without it, and tries again", away);
      backgroundConnectAttempts =
          LateStart.of(
              "connection",
              () -> {
                connectIfNeeded();
                return () -> {};
              });
    }
  }

  public boolean hasAddress() {
    return broker != null;
  }

  /** The kind of broker, such as {@code kafka}; empty if the application connects by itself. */
  public String brokerKind() {
    return brokerKind;
  }

  /** Whether the broker was reached. Waits for nothing. */
  boolean hasEverConnected() {
    return brokerReached;
  }

  /** The attempts to connect in the background, while the broker has not been reached. */
  public Optional<LateStart<?>> pendingStart() {
    return Optional.ofNullable(brokerReached ? null : backgroundConnectAttempts);
  }

  @Override
  void onStart() {
    shutdownTime.resetSpentTime();
    if (hasAddress()) {
      connectOrRetryInBackground();
    }
  }

  @Override
  public void close() {
    shutdownTime.closeWithinRemainingTime("connection", _ -> disconnect());
  }

  private void disconnect() {
    disconnectAction.run(); // disconnecting first ends the wait for a running attempt
    LateStart<?> ending = backgroundConnectAttempts;
    if (ending != null) {
      ending.close();
    }
  }
}
