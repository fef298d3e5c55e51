// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.inbox.engine.FurtherIds;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.inbox.engine.LetterLog;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Received;
import io.bowline.message.engine.DedupeIdResolver;
import io.bowline.message.engine.LetterRecordReference;
import io.bowline.transport.engine.LocalLetterRecords;
import java.util.Optional;

/**
 * Records a message in the database of its inbox before it is sent as a dead letter or shed. In
 * that order, no letter is written while the database is away, and no letter claims a record that
 * does not exist yet. Thread-safe.
 */
public final class LetterRecorder implements LocalLetterRecords.Owner {
  private final String topic;
  private final String group;
  private final HandlerStores handler;
  private final DedupeIdResolver identity;

  /** The database has not recorded a message, so its letter was not sent. */
  static final class NotRecorded extends RuntimeException {
    private static final long serialVersionUID = 1;

    NotRecorded(RuntimeException cause) {
      super("The database of the inbox did not record it: " + cause.getMessage(), cause);
    }
  }

  public LetterRecorder(
      String topic, String group, HandlerStores handler, DedupeIdResolver identity) {
    this.topic = topic;
    this.group = group;
    this.handler = handler;
    this.identity = identity;
  }

  /**
   * Records a message, and waits for the database.
   *
   * @return empty if it has no inbox that records letters
   * @throws NotRecorded if the database fails
   */
  Optional<LetterRecordReference> record(
      InFlightMessage inFlight, Received message, String letterTopic, boolean isShed) {
    String ownId = identity.dedupeIdOf(message);
    if (message.hasNewIdAtEachDelivery() && ownId.equals(message.id())) {
      // If its letter is not confirmed, it takes effect under another id, and would seem lost.
      return Optional.empty();
    }
    String inboxId =
        FurtherIds.ofLetter(message, ownId).map(FurtherIds.Letter::ofGroup).orElse(ownId);
    String database = handler.databaseOf(message);
    try {
      return handler
          .lettersIn(database)
          .or(() -> Optional.ofNullable(inFlight.lettersOfCalledInbox))
          .map(log -> log.record(message, inboxId, letterTopic, isShed))
          .map(key -> new LetterRecordReference(key, database));
    } catch (RuntimeException failure) {
      throw new NotRecorded(failure);
    }
  }

  @Override
  public Optional<? extends DeadLetterRecords> recordsOf(Received letter) {
    boolean isOwn =
        group.equals(letter.headers().get(DeadLetterHeaders.GROUP))
            && topic.equals(letter.headers().get(DeadLetterHeaders.TOPIC));
    return LetterRecordReference.of(letter)
        .filter(_ -> isOwn)
        .<LetterLog>flatMap(reference -> handler.lettersIn(reference.database()));
  }
}
