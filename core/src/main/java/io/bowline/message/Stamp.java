// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

import io.bowline.engine.Names;
import io.bowline.message.engine.Digest;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The metadata that Bowline adds to a message, in the header {@code bowline-stamp}.
 *
 * @param id the globally unique message id
 * @param source the stable name of the producer
 * @param epoch the producer instance: later ones have higher values
 * @param number the number among the messages of its key, or null without a key
 * @param lane the number within its lane, or null if the producer assigns none
 * @param digest the {@link Digest} of its body, or {@value #NO_DIGEST}
 */
public record Stamp(
    String id,
    String source,
    long epoch,
    @Nullable KeyNumber number,
    @Nullable LaneNumber lane,
    long digest) {

  /** The value of {@link #digest} for a stamp that has no digest. */
  public static final long NO_DIGEST = -1;

  private static final long MAX_DIGEST = 0xffff_ffffL;

  /**
   * Metadata without lane number and digest.
   *
   * @throws IllegalArgumentException if the id or the source is blank, or the epoch is negative
   */
  public Stamp(String id, String source, long epoch, @Nullable KeyNumber number) {
    this(id, source, epoch, number, null, NO_DIGEST);
  }

  /**
   * Validates the components of the stamp.
   *
   * @throws IllegalArgumentException if the id or the source is blank, the epoch is negative, or
   *     the digest has more than 32 bits
   */
  public Stamp {
    Names.required("message id", id);
    Names.required("source", source);
    if (epoch < 0) {
      throw new IllegalArgumentException("An epoch is not negative, but it was " + epoch);
    }
    if (digest < NO_DIGEST || digest > MAX_DIGEST) {
      throw new IllegalArgumentException("A digest has 32 bits, but it was " + digest);
    }
  }

  /** The message's number among those of its key; empty for a message without key. */
  public Optional<KeyNumber> keyNumber() {
    return Optional.ofNullable(number);
  }

  /** The number within its lane; empty if the producer assigns none. */
  public Optional<LaneNumber> laneNumber() {
    return Optional.ofNullable(lane);
  }

  /**
   * A number in the sequence of a key, of one source, epoch and topic.
   *
   * @param sequence 1, 2, 3 … in the order of sending
   * @param voided how many numbers will never arrive, because their messages were given up; nearly
   *     always 0
   * @param lastVoided the last of these numbers: the one before this, unless several messages of
   *     the key were in flight
   * @param first whether the producer knows of no earlier message of this key: consumers start here
   *     and expect nothing before it
   */
  public record KeyNumber(long sequence, long voided, long lastVoided, boolean first) {

    /**
     * Validates the key number and its voided range.
     *
     * @throws IllegalArgumentException unless {@code 0 <= voided <= lastVoided < sequence}
     */
    public KeyNumber {
      lastVoided = voided == 0 ? sequence - 1 : lastVoided;
      if (voided < 0 || voided > lastVoided || lastVoided >= sequence) {
        throw new IllegalArgumentException(
            "0 <= voided <= lastVoided < sequence must hold, but voided="
                + voided
                + " lastVoided="
                + lastVoided
                + " sequence="
                + sequence);
      }
    }

    /**
     * A key number whose voided numbers, if any, directly precede it.
     *
     * @throws IllegalArgumentException unless {@code 0 <= voided < sequence}
     */
    public KeyNumber(long sequence, long voided, boolean first) {
      this(sequence, voided, sequence - 1, first);
    }

    /** The first voided number; above {@link #lastVoided} if none is. */
    public long firstVoided() {
      return lastVoided - voided + 1;
    }
  }
}
