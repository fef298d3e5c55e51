// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.letters;

import io.bowline.message.engine.AppendOrigin;
import org.jspecify.annotations.Nullable;

/**
 * The record of a message that a group has set aside. The message may have taken effect since: the
 * record ends only at a later purge.
 *
 * @param key identifies it, and is what {@link io.bowline.message.engine.LetterRecordReference}
 *     reads from its letter
 * @param inboxId the whole id by which the group's inbox knows the message. That is its own id,
 *     unless the consumer has an id header or the message is a dead letter itself
 * @param messageId the message's own id, truncated to 255 characters
 * @param messageKey its key, truncated likewise; empty if it has none
 * @param letterTopic the dead-letter or parking topic
 * @param recordedAt when it was last set aside, in milliseconds by the database's clock. The letter
 *     is sent after that, and its message is acknowledged after the letter's confirm
 * @param changedAt when it was last set aside or discarded
 * @param hasCopy whether {@link RecordedLetterRows#readCopy} has a copy. That may be corrected, so
 *     it is resent rather than a message that the sender has kept
 * @param expiresWithTopic whether it follows a retention that the user has set for its topic. A
 *     shed message does not, nor a letter that 2.0.0 has recorded, which promised to keep it
 * @param origin null unless an outbox kept the message; the copy has it too
 */
public record RecordedLetter(
    String key,
    String inboxId,
    String messageId,
    String messageKey,
    State state,
    String letterTopic,
    long recordedAt,
    long changedAt,
    boolean hasCopy,
    boolean expiresWithTopic,
    @Nullable AppendOrigin origin) {

  /** What has become of the letter. */
  public enum State {
    /** It waits in its dead-letter topic, unless the broker has lost it. */
    RECORDED,

    /** It waits in its parking topic, unless the broker has lost it. */
    SHED,

    /**
     * A listener on its topic has handled it. Only a listener with an inbox in the same database
     * records that, so a letter in another state may have been handled too.
     */
    HANDLED,

    /** An operator has discarded it, or it is older than the user wants letters to be kept. */
    DISCARDED
  }
}
