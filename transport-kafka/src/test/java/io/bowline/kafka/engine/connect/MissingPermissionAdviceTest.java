// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.connect.KafkaErrorClassifier.FailurePhase;
import java.util.Set;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

final class MissingPermissionAdviceTest {

  @Test
  void theOperationAndItsResourceAreNamed() {
    TopicAuthorizationException topic = new TopicAuthorizationException(Set.of("beans"));
    String sending = MissingPermissionAdvice.forFailure(FailurePhase.FIRST_ANSWER, topic, "");
    assertTrue(sending.contains("operation Write on topic beans"), sending);
    assertTrue(sending.endsWith("--operation Write --topic beans"), sending);
    String reading = MissingPermissionAdvice.forFailure(FailurePhase.POLLED, topic, "");
    assertTrue(reading.contains("operation Read on topic beans"), reading);
    GroupAuthorizationException group = GroupAuthorizationException.forGroupId("bean-service");
    String joining = MissingPermissionAdvice.forFailure(FailurePhase.POLLED, group, "");
    assertTrue(joining.endsWith("--operation Read --group bean-service"), joining);
  }

  @Test
  void otherExceptionsKeepTheirAdvice() {
    assertEquals(
        "x",
        MissingPermissionAdvice.forFailure(FailurePhase.ASKED, new IllegalStateException(), "x"));
  }
}
