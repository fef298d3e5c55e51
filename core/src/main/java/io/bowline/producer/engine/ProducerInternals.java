// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.transport.engine.Connected;
import java.util.Set;

/** What relays, dead letters and replays need of a producer's builder. */
public interface ProducerInternals {
  /**
   * The superclass of the builder. Its method is protected, so that an IDE does not suggest it to
   * users.
   */
  abstract class Owner {
    protected abstract ProducerInternals internals();
  }

  /** These operations on a builder. */
  static ProducerInternals of(Owner owner) {
    return owner.internals();
  }

  /** The stable name of the producer. */
  String source();

  /** The producer's connection. */
  Connected broker();

  /** Whether an interceptor was added. */
  boolean intercepts();

  /** Whether the order of each lane was asked for. */
  boolean ordersLanes();

  /** The names of the settings that were made, and that {@link #openForRelay} does not apply. */
  Set<String> settingsIgnoredByRelay(boolean outboxAssignsKeyNumbers);

  /** Opens a producer whose caller reports failed sends, since it keeps their originals. */
  ReliableProducer openWithoutFailureLog();

  /**
   * Opens a producer that keeps the order of each key and never gives a message up. The builder
   * does not change, and its {@code Bowline} leaves the closing to the relay.
   *
   * @param outboxAssignsKeyNumbers whether the outbox has numbered the messages of each key
   */
  RelayProducer openForRelay(Retry relayRetry, boolean outboxAssignsKeyNumbers);
}
