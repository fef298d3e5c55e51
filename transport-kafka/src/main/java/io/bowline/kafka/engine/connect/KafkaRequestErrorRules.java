// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier.ErrorRule;
import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import io.bowline.transport.Verdict;
import java.util.List;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** The rules that classify the exceptions of admin requests and of subscriptions. */
final class KafkaRequestErrorRules {
  private static final String BROKER_EVIDENCE = "the broker said so";
  private static final String CLIENT_STATE_EVIDENCE = "the client's own state";

  static final List<ErrorRule> ADMIN_RULES =
      List.of(
          adminRefusalRule(
              UnknownTopicOrPartitionException.class,
              "Check its name, or create it: bowline.create-topics=always or bowline.topics in"
                  + " Spring Boot, bowline ensure ADDRESS TOPIC, or"
                  + " admin().ensure(TopicSpec.of(topic)). If the broker has lost it, restart the"
                  + " service that creates it"),
          adminRefusalRule(InvalidTopicException.class, KafkaSendErrorRules.TOPIC_NAME_ADVICE),
          adminRefusalRule(AuthenticationException.class, KafkaSendErrorRules.LOGIN_ADVICE),
          adminRefusalRule(AuthorizationException.class, KafkaSendErrorRules.PERMISSION_ADVICE),
          adminRefusalRule(
              PolicyViolationException.class,
              "A policy of the broker forbids it: ask who runs the broker"),
          adminRefusalRule(InvalidPartitionsException.class, "Ask for another number of lanes"),
          adminRefusalRule(
              InvalidReplicationFactorException.class,
              "Fewer brokers are alive than the topic needs replicas: start them first"),
          adminRefusalRule(
              UnsupportedVersionException.class, "The broker is too old for this client"));

  static final List<ErrorRule> POLL_RULES =
      List.of(
          pollRefusalRule(AuthenticationException.class, KafkaSendErrorRules.LOGIN_ADVICE),
          pollRefusalRule(AuthorizationException.class, KafkaSendErrorRules.PERMISSION_ADVICE),
          pollRefusalRule(InvalidTopicException.class, "Use a valid topic name"),
          pollRefusalRule(InvalidGroupIdException.class, "Use another group"),
          pollRefusalRule(
              InconsistentGroupProtocolException.class,
              "Members of this group share lanes in another way: set group.protocol or"
                  + " partition.assignment.strategy to theirs, or use another group"),
          pollRefusalRule(
              InvalidSessionTimeoutException.class,
              "Set session.timeout.ms to a value that the broker allows, by default from 6000 to"
                  + " 1800000"),
          pollRefusalRule(FencedInstanceIdException.class, "Another member took its place"),
          pollRefusalRule(
              UnsupportedVersionException.class,
              "The broker is too old for this client or this group.protocol"),
          brokenClientRule(
              IllegalStateException.class, "The client is closed or broken: subscribe again"),
          brokenClientRule(
              IllegalArgumentException.class, "The client is broken: subscribe again"));

  private KafkaRequestErrorRules() {}

  private static ErrorRule adminRefusalRule(
      Class<? extends Throwable> exceptionType, String advice) {
    return new ErrorRule(
        FailurePhase.ASKED, exceptionType, null, Verdict.REFUSED, BROKER_EVIDENCE, advice);
  }

  private static ErrorRule pollRefusalRule(
      Class<? extends Throwable> exceptionType, String advice) {
    return new ErrorRule(
        FailurePhase.POLLED, exceptionType, null, Verdict.REFUSED, BROKER_EVIDENCE, advice);
  }

  private static ErrorRule brokenClientRule(
      Class<? extends Throwable> exceptionType, String advice) {
    return new ErrorRule(
        FailurePhase.POLLED, exceptionType, null, Verdict.UNKNOWN, CLIENT_STATE_EVIDENCE, advice);
  }
}
