// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

/**
 * The headers of dead letters, which describe the original message and its failure, and those of
 * replayed messages. They add up to 6 KiB to a dead letter. If the broker refuses it, it is sent
 * again without the stack and with a shorter reason, which adds up to 2 KiB.
 */
public final class DeadLetterHeaders {
  /**
   * The prefix of all headers of a dead letter. If the failed message already had such headers, its
   * letter keeps them as {@code bowline-dead-earlier-…}. A replayed message has only those again.
   */
  public static final String PREFIX = "bowline-dead-";

  /** The message of the exception, up to 1,000 bytes. */
  public static final String REASON = PREFIX + "reason";

  /** The class of the exception. */
  public static final String EXCEPTION = PREFIX + "exception";

  /** Classes and first frames of the exception and its causes, in one line. */
  public static final String STACK = PREFIX + "stack";

  /** The number of attempts. */
  public static final String ATTEMPTS = PREFIX + "attempts";

  /**
   * How often the message was dead-lettered since it was sent or replayed; 1 unless a dead letter
   * failed again.
   */
  public static final String DEATHS = PREFIX + "deaths";

  /** The group whose handler failed. */
  public static final String GROUP = PREFIX + "group";

  /** When the message was dead-lettered, in ISO 8601 and UTC. */
  public static final String AT = PREFIX + "at";

  /** The topic on which the group failed. A replay sends the message there. */
  public static final String TOPIC = PREFIX + "topic";

  /** The lane that the message had in that topic. */
  public static final String LANE = PREFIX + "lane";

  /** The position that the message had in that topic. */
  public static final String POSITION = PREFIX + "position";

  /** The source in the stamp that the message had in that topic. */
  public static final String SOURCE = PREFIX + "source";

  /** The epoch, in hexadecimal, in the stamp that the message had in that topic. */
  public static final String EPOCH = PREFIX + "epoch";

  /** The key number in the stamp that the message had in that topic. */
  public static final String NUMBER = PREFIX + "number";

  /**
   * Says that the group has recorded the letter in the database of its inbox, and names that
   * record. To discard or correct such a letter needs that database.
   */
  public static final String RECORDED = PREFIX + "recorded";

  /** How often a message was replayed; it stays on its later dead letters. */
  public static final String REPLAYS = "bowline-replays";

  /** The run of a replay that last sent the message, to its topic or back to the dead letters. */
  public static final String REPLAY_RUN = "bowline-replay-run";

  /** The stamp of the message that was replayed, as it was before its first replay. */
  public static final String REPLAYED_STAMP = "bowline-replayed-stamp";

  /**
   * On a message that was replayed to one group only: that group, a space, and the {@link
   * #REPLAY_RUN}, or {@code null} if {@code bowline reconcile} has resent it. Copies of the message
   * do not have it.
   */
  public static final String REPLAY_FOR = "bowline-replay-for";

  /**
   * On a replayed message of which the group that failed gets a copy of its own: that group, a
   * space, and the {@link #REPLAY_RUN}. Copies of the message do not have it.
   */
  public static final String REPLAY_NOT_FOR = "bowline-replay-not-for";

  private DeadLetterHeaders() {}
}
