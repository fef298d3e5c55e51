// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.engine.Names;
import io.bowline.message.Message;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.metrics.SendObservation;
import io.bowline.producer.engine.metrics.SendObservations;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendAttempts;
import io.bowline.producer.engine.send.SendOutcomes;
import io.bowline.retry.SteadyClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a {@link LaneSend} for a message, with its own id or a generated one. If no id can be
 * generated, the send is REJECTED here. Thread-safe.
 */
final class SendFactory {
  private static final String NO_ID = "no id could be generated for it";

  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendObservations observations;
  private final SendOutcomes<LaneSend> outcomes;
  private final long lastTryNanos;

  SendFactory(
      ProducerSettings settings,
      SteadyClock clock,
      SendObservations observations,
      SendOutcomes<LaneSend> outcomes) {
    this.settings = settings;
    this.clock = clock;
    this.observations = observations;
    this.outcomes = outcomes;
    lastTryNanos = settings.lastTryNanos();
  }

  /** A send that starts now. */
  LaneSend create(Message message) {
    return create(message, settings.maxBlock(), clock.nanos());
  }

  /**
   * The sends of a batch that started at this moment. All their ids are generated within one {@code
   * maxBlock}; after one failed, none is generated any more.
   */
  List<LaneSend> create(List<Message> messages, long start) {
    List<LaneSend> sends = new ArrayList<>(messages.size());
    boolean generated = true;
    for (Message message : messages) {
      long began = clock.nanos();
      Duration left = settings.maxBlock().minusNanos(began - start);
      LaneSend send =
          generated
              ? create(message, left, began)
              : new LaneSend(message, message.id().orElse(""), attempts(), began);
      generated = generated && !send.hasFailed();
      sends.add(send);
    }
    return sends;
  }

  private LaneSend create(Message message, Duration longest, long began) {
    String own = message.id().orElse(null);
    String generated;
    try {
      generated = own == null ? settings.ids().next(longest) : own;
    } catch (RuntimeException failed) {
      LaneSend without = new LaneSend(message, "", attempts(), began);
      outcomes.notEntered(without, NO_ID, failed);
      return without;
    }
    String id = own == null ? Names.required("message id", generated) : own;
    SendObservation observation = observations.on() ? observations.begin(message.id(id)) : null;
    Message sent = observation == null ? message : observation.message();
    LaneSend send = new LaneSend(sent, id, attempts(), began);
    send.observe(observation);
    return send;
  }

  private SendAttempts attempts() {
    return new SendAttempts(settings.retry(), lastTryNanos);
  }
}
