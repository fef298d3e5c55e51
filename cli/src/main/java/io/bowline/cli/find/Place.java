// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.repair.engine.MessageVerdict;
import java.time.Instant;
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
    /** A kept message has no effect in a group, and is nowhere on its way. */
    MISSING,
    /** A kept message has no effect in a group, and another verdict. */
    NOT_APPLIED
  }

  /** What became of a dead letter. */
  enum Fate {
    KEPT,
    REPLAYED,
    DISCARDED,
    REPLAYED_OR_DISCARDED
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
  String describe();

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

  /** The scheduled messages of an outbox. */
  record Scheduled(StoreName store, String outbox, Instant due) implements Place {
    @Override
    public State state() {
      return State.SCHEDULED;
    }

    @Override
    public String describe() {
      return "outbox " + outbox + " in " + store.label;
    }
  }

  /** The messages of an outbox that no relay has sent. */
  record Outbox(StoreName store, String outbox, String keyToken, boolean parked, String reason)
      implements Place {
    @Override
    public State state() {
      return parked ? State.OUTBOX_PARKED : State.OUTBOX;
    }

    @Override
    public String describe() {
      return "outbox " + outbox + " in " + store.label;
    }
  }

  /** The messages that an outbox has sent and keeps. */
  record Kept(StoreName store, String outbox) implements Place {
    @Override
    public State state() {
      return State.KEPT;
    }

    @Override
    public String describe() {
      return "outbox " + outbox + " in " + store.label;
    }
  }

  /** The verdict of a kept message that the inbox of a group does not have. */
  record Judged(StoreName store, String group, MessageVerdict verdict) implements Place {
    @Override
    public State state() {
      return verdict.severity() == MessageVerdict.Severity.LOSS ? State.MISSING : State.NOT_APPLIED;
    }

    @Override
    public String describe() {
      return "inbox in " + store.label;
    }

    @Override
    public String reason() {
      return verdict.label();
    }
  }

  /**
   * A position in the topic.
   *
   * @param reusesId whether a message with another body has this id, and may have come first
   * @param copyFor the group for which a repair has sent it; empty for none
   */
  record Topic(int lane, String position, int replays, boolean reusesId, String copyFor)
      implements Place {
    @Override
    public State state() {
      return State.STORED;
    }

    @Override
    public String describe() {
      String copy = copyFor.isEmpty() ? "" : ", a copy for group " + copyFor;
      return "lane %d, position %s%s".formatted(lane, position, replays > 0 ? ", a replay" : copy);
    }
  }

  /** A position in the topic, before or behind that of a group. */
  record Group(Topic copy, String group, boolean acknowledged) implements Place {
    @Override
    public State state() {
      return acknowledged ? State.ACKNOWLEDGED : State.WAITING;
    }

    @Override
    public String describe() {
      return copy.describe();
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
   * @param due null if the key is parked
   */
  record RetryStore(
      StoreName store, String topic, String group, @Nullable Instant due, String reason)
      implements Place {
    @Override
    public State state() {
      return due == null ? State.RETRY_PARKED : State.RETRYING;
    }

    @Override
    public String describe() {
      return "retry store in " + store.label;
    }
  }

  /** The dead letters of a group. */
  record DeadLetter(String topic, String group, int replays, Fate fate, String reason)
      implements Place {
    @Override
    public State state() {
      return switch (fate) {
        case KEPT -> State.DEAD_LETTER;
        case REPLAYED -> State.REPLAYED;
        case DISCARDED -> State.DISCARDED;
        case REPLAYED_OR_DISCARDED -> State.REPLAYED_OR_DISCARDED;
      };
    }

    @Override
    public String describe() {
      return topic;
    }
  }

  /** A dead-letter topic, to which another client has sent the message. */
  record AmongDeadLetters(String topic) implements Place {
    @Override
    public State state() {
      return State.STORED;
    }

    @Override
    public String describe() {
      return topic + ", without the headers of a dead letter";
    }
  }

  /**
   * The ids that a group has processed.
   *
   * @param inInbox whether an inbox has recorded the id, and not a dedupe store
   * @param recordedAs the other id under which the message was recorded; null for its own
   */
  record Processed(StoreName store, boolean inInbox, String group, @Nullable String recordedAs)
      implements Place {
    @Override
    public State state() {
      return State.APPLIED;
    }

    public String recorder() {
      return inInbox ? "inbox" : "dedupe store";
    }

    @Override
    public String describe() {
      return recorder() + " in " + store.label;
    }

    @Override
    public String reason() {
      return recordedAs == null ? "" : "recorded as " + recordedAs;
    }
  }
}
