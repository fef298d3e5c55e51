// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;

/**
 * Finds out whether the option {@code namespace} has an effect. Apache's proxies ignore it, while
 * other servers may need it. A proxy ignores it if it also finds a topic in a namespace that does
 * not exist. Thread-safe.
 */
public final class NamespaceCheck {
  private static final String NONEXISTENT_NAMESPACE = "bowline-no-such-namespace";

  private final RocketClient client;
  private final RocketSettings settings;
  private volatile boolean isAccepted;

  public NamespaceCheck(RocketClient client) {
    this.client = client;
    settings = client.settings();
    isAccepted = settings.namespace().isEmpty();
  }

  /**
   * Tests with an existing topic that the proxy respects namespaces, unless that is already known.
   *
   * @throws TransportException REFUSED if it ignores them, or whatever the question ends with
   */
  public void requireRespected(String existingTopic) {
    if (!isAccepted && findsTopicInAnyNamespace(existingTopic)) {
      throw new TransportException(
          Verdict.REFUSED,
          ("RocketMQ at %s ignores the option namespace=%s, so services of all namespaces would"
                  + " share the same topics and groups, and take each other's messages. Remove the"
                  + " option, and separate them by the names of their topics and groups")
              .formatted(settings.endpoints(), settings.namespace()));
    }
    isAccepted = true;
  }

  private boolean findsTopicInAnyNamespace(String existingTopic) {
    try {
      return client.topicExists(existingTopic, NONEXISTENT_NAMESPACE);
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      return false; // the same question was allowed in the client's own namespace
    }
  }
}
