// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.kafka.engine.connect.KafkaVerdicts.Moment;
import io.bowline.kafka.engine.connect.KafkaVerdicts.Row;
import io.bowline.transport.Verdict;
import java.util.List;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** The rules that classify the exceptions of admin requests and of subscriptions. */
final class RequestVerdicts {
  private static final String BROKER_EVIDENCE = "the broker said so";
  private static final String CLIENT_STATE_EVIDENCE = "the client's own state";

  static final List<Row> ADMIN_ROWS =
      List.of(
          adminRefusalRow(
              UnknownTopicOrPartitionException.class,
              "Check its name, or create it: bowline.create-topics=always or bowline.topics in"
                  + " Spring Boot, bowline ensure ADDRESS TOPIC, or"
                  + " admin().ensure(TopicSpec.of(topic))"),
          adminRefusalRow(InvalidTopicException.class, SendVerdicts.TOPIC_NAME_ADVICE),
          adminRefusalRow(AuthenticationException.class, SendVerdicts.LOGIN_ADVICE),
          adminRefusalRow(AuthorizationException.class, SendVerdicts.PERMISSION_ADVICE),
          adminRefusalRow(
              PolicyViolationException.class,
              "A policy of the broker forbids it: ask who runs the broker"),
          adminRefusalRow(InvalidPartitionsException.class, "Ask for another number of lanes"),
          adminRefusalRow(
              InvalidReplicationFactorException.class,
              "Fewer brokers are alive than the topic needs replicas: start them first"),
          adminRefusalRow(
              UnsupportedVersionException.class, "The broker is too old for this client"));

  static final List<Row> POLL_ROWS =
      List.of(
          pollRefusalRow(AuthenticationException.class, SendVerdicts.LOGIN_ADVICE),
          pollRefusalRow(AuthorizationException.class, SendVerdicts.PERMISSION_ADVICE),
          pollRefusalRow(InvalidTopicException.class, "Use a valid topic name"),
          pollRefusalRow(InvalidGroupIdException.class, "Use another group"),
          pollRefusalRow(
              InconsistentGroupProtocolException.class,
              "Members of this group share lanes in another way: set group.protocol or"
                  + " partition.assignment.strategy to theirs, or use another group"),
          pollRefusalRow(FencedInstanceIdException.class, "Another member took its place"),
          pollRefusalRow(
              UnsupportedVersionException.class,
              "The broker is too old for this client or this group.protocol"),
          brokenClientRow(
              IllegalStateException.class, "The client is closed or broken: subscribe again"),
          brokenClientRow(IllegalArgumentException.class, "The client is broken: subscribe again"));

  private RequestVerdicts() {}

  private static Row adminRefusalRow(Class<? extends Throwable> exceptionType, String advice) {
    return new Row(Moment.ASKED, exceptionType, null, Verdict.REFUSED, BROKER_EVIDENCE, advice);
  }

  private static Row pollRefusalRow(Class<? extends Throwable> exceptionType, String advice) {
    return new Row(Moment.POLLED, exceptionType, null, Verdict.REFUSED, BROKER_EVIDENCE, advice);
  }

  private static Row brokenClientRow(Class<? extends Throwable> exceptionType, String advice) {
    return new Row(
        Moment.POLLED, exceptionType, null, Verdict.UNKNOWN, CLIENT_STATE_EVIDENCE, advice);
  }
}
