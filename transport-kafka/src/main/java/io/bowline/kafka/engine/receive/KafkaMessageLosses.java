// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import io.bowline.gap.Gap.Cause;
import io.bowline.transport.Loss;
import org.apache.kafka.common.Uuid;

/**
 * Describes the losses that Kafka's offsets reveal. An incident is computed from what all members
 * see alike, and includes the topic's id, because offsets and epochs start again with a topic.
 */
public final class KafkaMessageLosses {
  /** Limits incident ids to 52 bits, so that they stay exact as JSON numbers. */
  private static final long INCIDENT_ID_MASK = (1L << 52) - 1;

  private KafkaMessageLosses() {}

  /**
   * Describes the messages that retention deleted before the group read them: the log begins after
   * the next offset to read.
   */
  public static Loss byRetention(
      Uuid topic, int lane, long position, LaneStartLookup.PartitionLogState log) {
    return new Loss(
        lane,
        Cause.RETENTION,
        computeIncidentId(topic, Cause.RETENTION, position),
        log.oldestOffset() - position,
        ("retention deleted offsets %d to %d before the group had processed them; the count"
             + " includes any transaction markers and compacted records. Reading continues at %d."
             + " Raise the topic's retention, or find out why the group fell behind")
            .formatted(position, log.oldestOffset() - 1, log.oldestOffset()));
  }

  /**
   * The loss when the next offset to read is not part of the log. Each truncation has its own
   * leader epoch.
   */
  public static Loss byTruncation(
      Uuid topic, int lane, long position, LaneStartLookup.PartitionLogState log) {
    long epoch = log.leaderEpoch().map(Integer::longValue).orElse(position);
    return new Loss(
        lane,
        Cause.TRUNCATION,
        computeIncidentId(topic, Cause.TRUNCATION, epoch),
        0,
        ("the log was cut back below offset %d, the next one to read, by an unclean leader"
             + " election, a restore or a new topic of the same name. It is not known whether it"
             + " had unread messages. Reading continues at %d, the oldest offset, so messages may"
             + " be redelivered, and gaps in this lane may include handled messages. Check"
             + " unclean.leader.election.enable, and have the senders resend")
            .formatted(position, log.oldestOffset()));
  }

  /**
   * Describes the possible loss of messages after the topic was deleted and created again. Even a
   * member without a backlog cannot know what was written after its last fetch.
   */
  public static Loss byDeletion(Uuid topic, int lane, LaneStartLookup.PartitionLogState log) {
    return new Loss(
        lane,
        Cause.DELETION,
        computeIncidentId(topic, Cause.DELETION, 0),
        0,
        ("the topic was deleted and created again, and has the id %s now. It is not known whether"
                + " the deleted one had unread messages. Reading continues at %d, the oldest"
                + " offset. If the senders were still writing, have them resend")
            .formatted(topic, log.oldestOffset()));
  }

  private static long computeIncidentId(Uuid topic, Cause cause, long number) {
    long kind = cause == Cause.RETENTION ? 0 : cause == Cause.TRUNCATION ? 1 : 2;
    return (topic.getLeastSignificantBits() ^ (kind << 50) ^ number) & INCIDENT_ID_MASK;
  }
}
