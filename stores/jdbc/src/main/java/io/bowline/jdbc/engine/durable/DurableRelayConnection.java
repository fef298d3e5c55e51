// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.Bowline;
import io.bowline.engine.LateStart;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.engine.store.RelayInternals;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to a broker, opened as soon as the broker is available, and the relay that uses it.
 * Thread-safe.
 */
public final class DurableRelayConnection implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(DurableRelayConnection.class);

  /**
   * The relay collects messages for up to 50 ms, since each deletion of sent messages is a write to
   * the durable producer's file.
   */
  private static final Duration MIN_RELAY_PAUSE = Duration.ofMillis(50);

  private final JdbcOutbox outbox;
  private final String source;
  private final Supplier<Bowline> connector;
  private final LateStart<OutboxRelay> relay;
  private volatile @Nullable Bowline bowline;
  private volatile boolean closed;

  public DurableRelayConnection(JdbcOutbox outbox, String source, Supplier<Bowline> connector) {
    this.outbox = outbox;
    this.source = source;
    this.connector = connector;
    this.relay = LateStart.of("relay of durable producer " + source, this::connectAndStartRelay);
  }

  private OutboxRelay connectAndStartRelay() {
    Bowline connected = bowline;
    if (connected == null) {
      connected = connector.get();
      bowline = connected;
    }
    if (closed) { // an interrupted or long close does not wait for the connector
      connected.close();
      throw new IllegalStateException("Durable producer " + source + " is closed");
    }
    OutboxRelayBuilder builder = OutboxRelay.of(outbox, connected.producer(source));
    RelayInternals.of(builder).setMinPollPause(MIN_RELAY_PAUSE);
    return builder.start();
  }

  public Optional<OutboxRelay> relay() {
    return relay.startedResource();
  }

  public void retryNow() {
    relay.retryNow();
    relay().ifPresent(OutboxRelay::retryNow);
  }

  @Override
  public void close() {
    relay.close();
    closed = true;
    Bowline connected = bowline;
    if (connected != null) {
      connected.close();
    }
    if (relay.startedResource().isEmpty() && mayHaveUnsentMessages()) {
      log.warn(
          "Durable producer {} has closed before it reached its broker. Its messages stay in its"
              + " file until that is opened again",
          source,
          relay.lastFailure().orElse(null));
    }
  }

  private boolean mayHaveUnsentMessages() {
    try {
      return outbox.pending(1).rows() > 0;
    } catch (RuntimeException failure) {
      log.debug("The messages of durable producer {} could not be counted", source, failure);
      return true;
    }
  }
}
