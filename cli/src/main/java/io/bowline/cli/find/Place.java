// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.repair.engine.MessageVerdict;
import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Where a search has seen a message, with what only that kind of place knows of it. */
public sealed interface Place {
  /** The names of the places in the output, in the order in which a message travels. */
  enum State {
    SCHEDULED,
    OUTBOX,
    OUTBOX_PARKED,
    KEPT,
    /** The message is in the topic, and no group of that topic is known. */
    STORED,
    WAITING,
    ACKNOWLEDGED,
    RETRYING,
    RETRY_PARKED,
    DEAD_LETTER,
    REPLAYED,
    DISCARDED,
    REPLAYED_OR_DISCARDED,
    APPLIED,
    /** The message has no effect in a group, and is nowhere on its way. */
    MISSING,
    /** The message has no effect in a group, and another verdict. */
    NOT_APPLIED,
    /** The message was sent, and no place says what a group did with it. */
    UNKNOWN
  }

  /**
   * One of the stores that are searched.
   *
   * @param index its position among them
   * @param label names it without secrets
   */
  record StoreName(int index, String label) {}

  State state();

  /** Says where this is, for people. */
  String where();

  /** The group that has the message here; null before it has reached one. */
  default @Nullable String group() {
    return null;
  }

  /** Why the message is held here; empty if it is not. */
  default String reason() {
    return "";
  }

  /** When the message is sent or tried next; null if it does not wait for a time. */
  default @Nullable Instant due() {
    return null;
  }

  /** How often this copy had been replayed; 0 in a store, which does not record that. */
  default int replays() {
    return 0;
  }

  /** The scheduled, unsent or kept messages of an outbox. */
  record Outbox(
      StoreName store,
      String outbox,
      State state,
      String keyToken,
      @Nullable Instant due,
      String reason)
      implements Place {
    @Override
    public String where() {
      return "outbox " + outbox + " in " + store.label;
    }
  }

  /**
   * A position in the topic.
   *
   * @param reusesId whether a message with another body has this id, and may have come first
   * @param copyFor the group for which a repair has sent it; empty for none
   * @param skippedBy the groups for which this copy is not meant
   */
  record Topic(
      Received.Origin origin,
      @Nullable Stamp stamp,
      int replays,
      boolean reusesId,
      String copyFor,
      Set<String> skippedBy)
      implements Place {
    @Override
    public State state() {
      return State.STORED;
    }

    @Override
    public String where() {
      String copy = copyFor.isEmpty() ? "" : ", a copy for group " + copyFor;
      return "lane %d, position %s%s"
          .formatted(origin.lane(), origin.position(), replays > 0 ? ", a replay" : copy);
    }

    Topic reusingId() {
      return new Topic(origin, stamp, replays, true, copyFor, skippedBy);
    }
  }

  /** A position in the topic, before or behind that of a group. */
  record Group(Topic copy, String group, State state) implements Place {
    @Override
    public String where() {
      return copy.where();
    }

    @Override
    public int replays() {
      return copy.replays;
    }
  }

  /**
   * The retry store.
   *
   * @param topic as the store spells it
   */
  record RetryStore(
      StoreName store,
      String topic,
      String group,
      State state,
      @Nullable Instant due,
      String reason)
      implements Place {
    @Override
    public String where() {
      return "retry store in " + store.label;
    }
  }

  /**
   * The dead letters of a group.
   *
   * @param recordedIn the store in which the group has recorded the letter; null at the broker
   */
  record DeadLetter(
      String topic,
      @Nullable StoreName recordedIn,
      String group,
      int replays,
      State state,
      String reason)
      implements Place {
    @Override
    public String where() {
      return recordedIn == null ? topic : "recorded letters in " + recordedIn.label;
    }

    DeadLetter in(State other) {
      return new DeadLetter(topic, recordedIn, group, replays, other, reason);
    }
  }

  /** A dead-letter topic, to which another client has sent the message. */
  record AmongDeadLetters(State state, String where) implements Place {}

  /**
   * The ids that a group has processed.
   *
   * @param recorder "inbox" or "dedupe store"
   * @param reason names the id under which the message was recorded, unless that is its own
   */
  record Processed(StoreName store, String recorder, String group, String reason) implements Place {
    @Override
    public State state() {
      return State.APPLIED;
    }

    @Override
    public String where() {
      return recorder + " in " + store.label;
    }
  }

  /**
   * What the records of a group say of a message that it has not applied.
   *
   * @param verdict that of the repair engine; null for a group that it cannot judge
   */
  record Judged(
      String where, String group, State state, @Nullable MessageVerdict verdict, String reason)
      implements Place {}
}
