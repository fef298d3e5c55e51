// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.message.Message;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The messages of one topic that a group has recorded as dead letters, or as shed. */
public interface RecordedLetters {
  /** What is recorded to have become of a letter. */
  enum Fate {
    /** Nothing: it waits in its topic, unless it was replayed or lost. */
    OPEN,
    /** A listener on its topic has handled it. */
    HANDLED,
    DISCARDED
  }

  /**
   * The record of a message.
   *
   * @param reference identifies the record
   * @param inboxId the id by which the inbox knows the message
   * @param messageId its own id, truncated to 255 characters
   * @param topic the topic of the letter; empty if the message was dropped
   * @param recordedAt by the clock of the inbox
   */
  record Letter(
      String reference,
      String inboxId,
      String messageId,
      String key,
      Fate fate,
      String topic,
      long recordedAt,
      boolean hasCopy) {}

  /** The records of those of these messages that have one, by these ids. */
  Map<String, Letter> find(List<String> inboxIds);

  /** Reads all records, the oldest first. */
  void forEachPage(Consumer<List<Letter>> visitor);

  /** The message of a record, with any correction; empty if its copy has ended. */
  Optional<Message> readCopy(String reference);
}
