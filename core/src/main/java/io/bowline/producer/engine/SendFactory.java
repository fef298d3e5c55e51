// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.engine.Names;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.id.UuidV7Ids;
import io.bowline.message.Message;
import io.bowline.producer.engine.RelayProducer.NumberedMessage;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.metrics.SendObservation;
import io.bowline.producer.engine.metrics.SendObservationFactory;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.producer.engine.send.SendBatch;
import io.bowline.producer.engine.send.SendCompleter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Creates a {@link LaneSend} for a message, with its own id or a generated one. If no id can be
 * generated, the send is REJECTED here. Thread-safe.
 */
final class SendFactory {
  private static final String NO_ID_REASON = "no id could be generated for it";

  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendObservationFactory observations;
  private final SendCompleter<LaneSend> outcomes;
  private final long lastAttemptWithinNanos;

  /** Whether generating an id may wait. If not, a batch need not read the clock for each id. */
  private final boolean idGenerationMayBlock;

  SendFactory(
      ProducerSettings settings,
      SteadyClock clock,
      SendObservationFactory observations,
      SendCompleter<LaneSend> outcomes) {
    this.settings = settings;
    this.clock = clock;
    this.observations = observations;
    this.outcomes = outcomes;
    lastAttemptWithinNanos = settings.lastAttemptWithinNanos();
    idGenerationMayBlock = !(settings.ids() instanceof UuidV7Ids);
  }

  /** A send that starts now. */
  LaneSend create(Message message) {
    return createWithIdAndObservation(message, null, settings.maxBlock(), clock.nanos());
  }

  /**
   * The sends of a batch that started at this moment. All their ids are generated within one {@code
   * maxBlock}; after one failed, none is generated any more.
   */
  List<LaneSend> create(List<Message> messages, SendBatch batch, long startNanos) {
    List<LaneSend> sends = new ArrayList<>(messages.size());
    boolean generated = true;
    for (Message message : messages) {
      Duration left =
          idGenerationMayBlock
              ? settings.maxBlock().minusNanos(clock.nanos() - startNanos)
              : settings.maxBlock();
      LaneSend send =
          generated
              ? createWithIdAndObservation(message, batch, left, startNanos)
              : newLaneSend(message, message.id().orElse(""), batch, startNanos);
      generated = generated && !send.hasFailed();
      sends.add(send);
    }
    return sends;
  }

  /**
   * Creates the sends for a relay's numbered messages without side effects, so that the caller may
   * drop those that do not fit. It stops at the first message without an id, and creates none if
   * sends are reported to an observation registry.
   */
  List<LaneSend> createNumbered(
      List<NumberedMessage> messages, AtomicBoolean withdrawalFlag, long startNanos) {
    List<LaneSend> sends = new ArrayList<>(messages.size());
    for (NumberedMessage one : messages) {
      String id = one.message().id().orElse(null);
      if (id == null || observations.usesObservationRegistry()) {
        break;
      }
      LaneSend send = newLaneSend(one.message(), id, null, startNanos);
      send.setAssignedKeyNumber(one.number(), one.isResend());
      send.pipelinePosition = one.pipelinePosition();
      send.withdrawalFlag = withdrawalFlag;
      sends.add(send);
    }
    return sends;
  }

  /** Starts the timers of a send from {@link #createNumbered} that is not dropped. */
  void startMetricTimers(LaneSend send) {
    send.setObservation(observations.startTimersOnly(send.message));
  }

  private LaneSend createWithIdAndObservation(
      Message message, @Nullable SendBatch batch, Duration maxIdWait, long startNanos) {
    String own = message.id().orElse(null);
    String generated;
    try {
      generated = own == null ? settings.ids().next(maxIdWait) : own;
    } catch (RuntimeException failed) {
      LaneSend without = newLaneSend(message, "", batch, startNanos);
      outcomes.rejectBeforeAdmission(without, NO_ID_REASON, failed);
      return without;
    }
    String id = own == null ? Names.required("message id", generated) : own;
    SendObservation observation =
        observations.usesObservationRegistry()
            ? observations.beginObservation(message.id(id))
            : observations.startTimersOnly(message);
    Message sent = observation == null ? message : observation.message();
    LaneSend send = newLaneSend(sent, id, batch, startNanos);
    send.setObservation(observation);
    return send;
  }

  private LaneSend newLaneSend(
      Message message, String id, @Nullable SendBatch batch, long startNanos) {
    SendAttemptTracker attempts = new SendAttemptTracker(settings.retry(), lastAttemptWithinNanos);
    LaneSend send = new LaneSend(message, id, attempts, startNanos, batch);
    if (batch != null) {
      batch.add(send);
    }
    return send;
  }
}
