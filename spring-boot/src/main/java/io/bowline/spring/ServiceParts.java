// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.ReliableConsumer;
import io.bowline.engine.LateStart;
import io.bowline.outbox.OutboxRelay;
import io.bowline.spring.engine.lifecycle.BacklogCheck;
import io.bowline.spring.engine.lifecycle.BrokerConnection;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import io.bowline.spring.engine.listener.RunningListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The consumers and the relay of this service, as they are now. Thread-safe.
 *
 * @param outbox null if there is no outbox
 * @param others consumers that the application built itself
 */
record ServiceParts(
    BrokerConnection connection,
    ListenerRegistry listeners,
    @Nullable RelayLifecycle outbox,
    List<ReliableConsumer> others) {
  /** Those that have started. */
  List<ReliableConsumer> consumers() {
    Stream<ReliableConsumer> ofMethods =
        started().stream().flatMap(one -> one.consumers().stream());
    return Stream.concat(ofMethods, others.stream()).toList();
  }

  /** The listeners that have started. */
  List<RunningListener> started() {
    return listeners.running().stream().flatMap(one -> one.started().stream()).toList();
  }

  /** The relay, if it has started. */
  Optional<OutboxRelay> relay() {
    return outbox == null ? Optional.empty() : outbox.relay().flatMap(LateStart::started);
  }

  /** The check of the outbox, if the relay is turned off. */
  Optional<BacklogCheck> backlogCheck() {
    return outbox == null ? Optional.empty() : outbox.backlogCheck();
  }

  /** Whether there is an outbox, and no broker to send its messages to. */
  boolean lacksBroker() {
    return outbox != null && backlogCheck().isEmpty() && !connection.isKnown();
  }

  /** What waits for the broker. */
  List<LateStart<?>> waiting() {
    List<LateStart<?>> all = new ArrayList<>(listeners.running());
    connection.waiting().ifPresent(all::add);
    if (outbox != null) {
      outbox.relay().ifPresent(all::add);
    }
    all.removeIf(one -> one.started().isPresent());
    return all;
  }
}
