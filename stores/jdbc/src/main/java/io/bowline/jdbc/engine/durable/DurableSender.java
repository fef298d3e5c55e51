// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.durable;

import io.bowline.engine.store.UnitOfWork;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.message.Message;
import io.bowline.outbox.engine.store.AppendObservations;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.producer.Outcome;
import io.bowline.producer.SendException;
import io.bowline.producer.SendResult;
import io.bowline.producer.engine.caller.CommitSender;
import io.bowline.producer.engine.caller.StagedSends;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Receipt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Stores the messages of a durable producer, at once or just before a commit. Thread-safe. */
public record DurableSender(String outbox, DurableWriter writer, Telemetry telemetry)
    implements CommitSender {
  /** Returns the ids. */
  public List<String> storeOrStage(List<Message> messages) {
    Optional<UnitOfWork> transaction = StagedSends.findTransaction();
    if (transaction.isEmpty()) {
      return store(messages);
    }
    return StagedSends.stage(
            transaction.get(), this, messages, this::requireStorable, OutboxMessages::generateId)
        .stream()
        .map(Receipt::messageId)
        .toList();
  }

  private Message requireStorable(Message message) {
    OutboxMessages.requireStorable(outbox, message);
    return message;
  }

  private List<String> store(List<Message> messages) {
    return AppendObservations.observeAppend(
        telemetry, List.copyOf(messages), writer::storeAndAwaitWrite);
  }

  /** The write to the file is not interrupted, and so has no timeout. */
  @Override
  public List<SendResult> sendAndAwait(List<Message> messages, Duration timeout) {
    List<String> ids = messages.stream().map(message -> message.id().orElseThrow()).toList();
    try {
      store(messages);
      return ids.stream()
          .map(id -> new SendResult(id, Outcome.CONFIRMED, Optional.empty(), Optional.empty()))
          .toList();
    } catch (JdbcStoreException failure) {
      Outcome outcome = failure.unknown() ? Outcome.UNKNOWN : Outcome.REJECTED;
      String reason = "A durable producer could not store a message: " + failure.getMessage();
      return ids.stream()
          .map(id -> SendResult.of(new SendException(outcome, id, 1, reason, failure)))
          .toList();
    }
  }
}
