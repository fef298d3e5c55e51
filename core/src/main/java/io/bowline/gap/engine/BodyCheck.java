// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.engine.Digest;

/** Checks whether messages of a topic arrive as they were sent. Pure. Confined to one thread. */
public final class BodyCheck {
  private final Digest digest;
  private long lastDigestDifference = Stamp.NO_DIGEST;

  /** The result of comparing a message's body with the digest in its stamp. */
  public enum Finding {
    /** The body is unchanged, and was sent to this topic. */
    AS_SENT,
    /** The message has no digest. */
    NOT_TOLD,
    /** The message's body was changed, or it was sent to another topic. */
    CHANGED,
    /** The message was sent to another topic, as an earlier one was. */
    OTHER_TOPIC
  }

  /** Creates a check for the messages that arrive from this topic. */
  public BodyCheck(String topic) {
    this.digest = new Digest(topic);
  }

  /** Compares a message with its digest. */
  public Finding look(Received message) {
    Stamp stamp = message.stamp().orElse(null);
    if (stamp == null || stamp.digest() == Stamp.NO_DIGEST) {
      return Finding.NOT_TOLD;
    }
    long seen = digest.of(message.body());
    if (seen == stamp.digest()) {
      return Finding.AS_SENT;
    }
    // Two changed bodies differ from their digests in different ways, but two messages from the
    // same other topic differ in the same way.
    long topic = seen ^ stamp.digest();
    boolean same = topic == lastDigestDifference;
    lastDigestDifference = topic;
    return same ? Finding.OTHER_TOPIC : Finding.CHANGED;
  }
}
