// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import io.bowline.transport.Verdict;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * No host could be connected. The message contains the failure of each, and the cause is the most
 * specific one.
 */
final class NoHostException extends IOException {
  private static final long serialVersionUID = 1;

  /** Failures by {@code host:port}, in the order of the attempts; at least one. */
  NoHostException(Map<String, Exception> failuresByHost) {
    super(
        failuresByHost.entrySet().stream()
            .map(each -> each.getKey() + " " + RabbitErrorClassifier.describe(each.getValue()))
            .collect(Collectors.joining(", ")),
        mostSpecificFailure(failuresByHost));
  }

  private static Exception mostSpecificFailure(Map<String, Exception> failuresByHost) {
    return failuresByHost.values().stream()
        .filter(each -> ConnectFailureClassifier.findRule(each).verdict() == Verdict.REFUSED)
        .findFirst()
        .orElseGet(() -> failuresByHost.values().iterator().next());
  }
}
