// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase.FIRST_ANSWER;
import static io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase.HANDING_OVER;
import static io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase.LATER_ANSWER;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier.ErrorRule;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.transport.Verdict;
import java.util.List;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.NotEnoughReplicasAfterAppendException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownProducerIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.errors.UnsupportedForMessageFormatException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * The rules that classify the exceptions of sends. They were derived from the source of
 * kafka-clients 4.3.1.
 */
final class KafkaSendErrorRules {
  static final String PERMISSION_ADVICE = "Give this user the right, or use another user";
  static final String LOGIN_ADVICE = "Check user and password, the sasl.* and the ssl.* properties";
  static final String TOPIC_NAME_ADVICE =
      "Use a topic name of letters, digits, '.', '_' and '-', at most 249 long";

  private static final String TOO_LARGE_ADVICE =
      "Send a smaller body, or raise the topic's max.message.bytes and the property"
          + " max.request.size";
  private static final String BAD_RECORD_ADVICE =
      "The topic does not take such a message; a compacted topic takes none without key";
  private static final String CLOCK_ADVICE = "Compare this machine's clock with the broker's";
  private static final String UPGRADE_ADVICE =
      "The broker or the topic's format is too old: upgrade it";

  /**
   * The rules for exceptions from inside {@code producer.send}. Most of them are thrown before the
   * record is appended to a batch.
   */
  static final List<ErrorRule> SEND_CALL_RULES =
      List.of(
          sendCallRefusalRule(
                  RecordTooLargeException.class,
                  "the size is checked before the append",
                  TOO_LARGE_ADVICE)
              .asMessageFault(),
          sendCallRefusalRule(
              InvalidTopicException.class,
              "thrown by the look-up of partitions",
              TOPIC_NAME_ADVICE),
          sendCallRefusalRule(
              TopicAuthorizationException.class,
              "thrown by the look-up of partitions",
              PERMISSION_ADVICE),
          sendCallRefusalRule(
              AuthenticationException.class, "thrown by the look-up of partitions", LOGIN_ADVICE),
          sendCallRefusalRule(
                  SerializationException.class,
                  "thrown before the append",
                  "The message cannot be written as a record")
              .asMessageFault(),
          sendCallRefusalRule(
              IllegalArgumentException.class,
              "thrown when the record is made",
              "The message cannot be written as a record: check topic and lane"),
          sendCallRule(
              BufferExhaustedException.class,
              Verdict.NOT_STORED,
              "no room within `max.block.ms`: the append comes after",
              "Try again: the client's buffer is full (buffer.memory)"),
          sendCallRule(
              TimeoutException.class,
              Verdict.NOT_STORED,
              "partitions unknown within `max.block.ms`: the append comes after",
              "Retry: no broker has reported the topic's partitions yet"),
          sendCallRule(
                  IllegalStateException.class,
                  Verdict.NOT_STORED,
                  "the first thing that is checked",
                  "Try again: its producer was closed at that moment")
              .withMessagePart("after producer has been closed"),
          unknownOutcomeRule(
              HANDING_OVER, InterruptException.class, "nothing is promised about the append"),
          unknownOutcomeRule(
                  HANDING_OVER,
                  KafkaException.class,
                  "thrown after the append, by a producer that is dead")
              .withMessagePart("in an error state"));

  /**
   * The rules for exceptions from a send's callback. The broker checks a batch as a whole before it
   * appends any of it.
   */
  static final List<ErrorRule> CALLBACK_RULES =
      List.of(
          firstAttemptRefusalRule(
                  RecordTooLargeException.class, "checked before the append", TOO_LARGE_ADVICE)
              .asMessageFault(),
          firstAttemptRefusalRule(
                  RecordBatchTooLargeException.class, "checked before the append", TOO_LARGE_ADVICE)
              .asMessageFault(),
          firstAttemptRefusalRule(
                  InvalidRecordException.class,
                  "as `InvalidTimestampException`, for several records",
                  CLOCK_ADVICE)
              .withMessagePart("The timestamp should be within"),
          firstAttemptRefusalRule(
                  InvalidRecordException.class,
                  "one bad record: none of its batch is appended",
                  BAD_RECORD_ADVICE)
              .asMessageFault(),
          firstAttemptRefusalRule(
              InvalidTimestampException.class,
              "one bad record: none of its batch is appended",
              CLOCK_ADVICE),
          firstAttemptRefusalRule(
              InvalidTopicException.class,
              "checked before the append",
              "The broker forbids writing to this topic"),
          firstAttemptRefusalRule(
              TopicAuthorizationException.class, "checked before the append", PERMISSION_ADVICE),
          firstAttemptRefusalRule(
              ClusterAuthorizationException.class,
              "the producer got no id, without which it sends nothing; or checked before the"
                  + " append",
              "Grant this user the operation Write on the topic; with Amazon MSK and IAM, also"
                  + " kafka-cluster:WriteDataIdempotently on the cluster"),
          firstAttemptRefusalRule(
              AuthenticationException.class,
              "the producer got no id, without which it sends nothing",
              LOGIN_ADVICE),
          firstAttemptRefusalRule(
              UnsupportedVersionException.class, "the request cannot be written", UPGRADE_ADVICE),
          firstAttemptRefusalRule(
              UnsupportedForMessageFormatException.class,
              "checked before the append",
              UPGRADE_ADVICE),
          firstAttemptRefusalRule(
              UnsupportedCompressionTypeException.class,
              "checked before the append",
              UPGRADE_ADVICE),
          new ErrorRule(
                  FIRST_ANSWER,
                  KafkaException.class,
                  null,
                  Verdict.NOT_STORED,
                  "a neighbour in its batch was refused, so none was appended; it is sound itself",
                  "Try again: nothing is wrong with this message, but another of its batch was"
                      + " refused")
              .withMessagePart("part of a batch which had one more more invalid records"),
          unknownOutcomeRule(
              FIRST_ANSWER,
              TimeoutException.class,
              "a request had no answer, and `retries` allows no further one"),
          unknownOutcomeRule(
              FIRST_ANSWER,
              NotEnoughReplicasException.class,
              "not appended at this try, but reported only when no time is left for another"),
          unknownOutcomeRule(
              FIRST_ANSWER,
              NotEnoughReplicasAfterAppendException.class,
              "appended by the leader, not by enough others"),
          unknownOutcomeRule(
              FIRST_ANSWER,
              PolicyViolationException.class,
              "Azure Event Hubs answers so when it throttles; Apache Kafka never does"),
          unknownOutcomeRule(
              FIRST_ANSWER, NetworkException.class, "cut between request and answer"),
          unknownOutcomeRule(
              FIRST_ANSWER, NotLeaderOrFollowerException.class, "the leader changed meanwhile"),
          unknownOutcomeRule(
              FIRST_ANSWER,
              UnknownTopicOrPartitionException.class,
              "reported only when no time is left for another try"),
          unknownOutcomeRule(
              FIRST_ANSWER, UnknownProducerIdException.class, "the broker forgot what it knew"),
          unknownOutcomeRule(
              FIRST_ANSWER,
              OutOfOrderSequenceException.class,
              "what came before is missing in the log, or this is there already"),
          unknownOutcomeRule(
              FIRST_ANSWER, CorruptRecordException.class, "damaged on the way, each time"),
          unknownOutcomeRule(FIRST_ANSWER, ProducerFencedException.class, "the producer is dead"),
          unknownOutcomeRule(
              FIRST_ANSWER, InvalidProducerEpochException.class, "the producer is dead"),
          unknownOutcomeRule(
              FIRST_ANSWER, InvalidPidMappingException.class, "the producer is dead"),
          unknownOutcomeRule(
                  FIRST_ANSWER, KafkaException.class, "the producer was closed meanwhile")
              .withMessagePart("closed forcefully"),
          unknownOutcomeRule(
              LATER_ANSWER,
              Throwable.class,
              "an earlier try of the same batch may have been stored, whatever this one says"));

  private KafkaSendErrorRules() {}

  private static ErrorRule sendCallRefusalRule(
      Class<? extends Throwable> exceptionType, String evidence, String advice) {
    return sendCallRule(exceptionType, Verdict.REFUSED, evidence, advice);
  }

  private static ErrorRule sendCallRule(
      Class<? extends Throwable> exceptionType, Verdict verdict, String evidence, String advice) {
    return new ErrorRule(HANDING_OVER, exceptionType, null, verdict, evidence, advice);
  }

  private static ErrorRule firstAttemptRefusalRule(
      Class<? extends Throwable> exceptionType, String evidence, String advice) {
    return new ErrorRule(FIRST_ANSWER, exceptionType, null, Verdict.REFUSED, evidence, advice);
  }

  private static ErrorRule unknownOutcomeRule(
      FailurePhase phase, Class<? extends Throwable> exceptionType, String evidence) {
    return new ErrorRule(
        phase,
        exceptionType,
        null,
        Verdict.UNKNOWN,
        evidence,
        KafkaErrorClassifier.MAY_BE_STORED_ADVICE);
  }
}
