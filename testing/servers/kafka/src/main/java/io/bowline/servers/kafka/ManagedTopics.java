// SPDX-License-Identifier: Apache-2.0
package io.bowline.servers.kafka;

import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/**
 * Lets clients set nothing of topics whose names begin with {@code managed-}, as some managed
 * clusters do with all topics.
 */
public final class ManagedTopics implements CreateTopicPolicy {

  /** Kafka creates the policy by this constructor. */
  public ManagedTopics() {}

  @Override
  public void configure(Map<String, ?> settings) {
    // The policy has no settings.
  }

  @Override
  public void validate(RequestMetadata request) {
    if (request.topic().startsWith("managed-") && !request.configs().isEmpty()) {
      throw new PolicyViolationException(
          "This cluster sets these itself: " + request.configs().keySet());
    }
  }

  @Override
  public void close() {
    // The policy holds no resources.
  }
}
