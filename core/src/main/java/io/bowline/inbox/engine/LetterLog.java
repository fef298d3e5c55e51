// SPDX-License-Identifier: Apache-2.0
package io.bowline.inbox.engine;

import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/**
 * Where an inbox records the messages that its group sets aside. It takes any letter that it is
 * given for one of its own. Thread-safe.
 */
public interface LetterLog extends DeadLetterRecords {
  /**
   * Records a message that is about to be sent to a dead-letter or parking topic, in a transaction
   * of its own. It may be repeated.
   *
   * @param inboxId the id that the inbox records when the message takes effect
   * @param isShed whether it is shed, and so recorded without a copy
   * @return the key of the record
   * @throws RuntimeException if the database fails
   */
  String record(Received message, String inboxId, String letterTopic, boolean isShed);

  /**
   * Announces a consumer of a topic, and starts to end the records of that topic's letters.
   *
   * @param retentionOfLetterTopic the retention that the user has chosen for a dead-letter topic,
   *     if any. It may wait for the broker, and does not throw
   */
  void followConsumer(String topic, Function<String, Optional<Duration>> retentionOfLetterTopic);

  /**
   * Checks its table and the rights on it, waiting briefly for an answer.
   *
   * @throws IllegalStateException if one is missing; not if the database does not answer
   */
  void checkAtStart();
}
