// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import java.util.List;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/** Which permission to grant after a refusal: Kafka names the resource, but not the operation. */
final class MissingPermissionAdvice {
  private static final String GRANT_ADVICE_FORMAT =
      "Grant the user of this client the operation %s on %s: kafka-acls.sh --add --allow-principal"
          + " User:… --operation %s %s";

  private MissingPermissionAdvice() {}

  /**
   * Returns which permission to grant, or the usual advice if the exception is not about a
   * permission.
   */
  static String forFailure(FailurePhase phase, Throwable failure, String defaultAdvice) {
    if (failure instanceof GroupAuthorizationException group && group.groupId() != null) {
      return formatGrantAdvice("Read", "group " + group.groupId(), "--group " + group.groupId());
    }
    if (failure instanceof TopicAuthorizationException topics
        && !topics.unauthorizedTopics().isEmpty()) {
      List<String> names = topics.unauthorizedTopics().stream().sorted().toList();
      String topic = String.join(", ", names);
      return formatGrantAdvice(
          requiredTopicPermission(phase),
          "topic " + topic,
          "--topic " + String.join(" --topic ", names));
    }
    if (failure instanceof ClusterAuthorizationException && phase == FailurePhase.ASKED) {
      return formatGrantAdvice("Create", "the cluster", "--cluster");
    }
    return defaultAdvice;
  }

  private static String requiredTopicPermission(FailurePhase phase) {
    return switch (phase) {
      case HANDING_OVER, FIRST_ANSWER, LATER_ANSWER -> "Write";
      case ASKED -> "Describe";
      case POLLED -> "Read";
    };
  }

  private static String formatGrantAdvice(String operation, String resource, String option) {
    return GRANT_ADVICE_FORMAT.formatted(operation, resource, operation, option);
  }
}
