// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the option {@code namespace} has an effect. Apache's proxies ignore it, while
 * other servers may need it. A proxy ignores it if it also finds a topic in a namespace that does
 * not exist. Thread-safe.
 */
public final class NamespaceCheck {
  private static final Logger log = LoggerFactory.getLogger(NamespaceCheck.class);
  private static final String NONEXISTENT_NAMESPACE = "bowline-no-such-namespace";

  private final RocketClient client;
  private final RocketSettings settings;
  private volatile boolean checked;
  private volatile List<String> ignoredNamespaceWarnings = List.of();

  public NamespaceCheck(RocketClient client) {
    this.client = client;
    settings = client.settings();
    checked = settings.namespace().isEmpty();
  }

  /**
   * Tests with an existing topic whether the proxy ignores namespaces, unless that is already
   * known. Never throws.
   */
  public void checkWithTopic(String existingTopic) {
    if (checked) {
      return;
    }
    try {
      if (client.topicExists(existingTopic, NONEXISTENT_NAMESPACE)) {
        reportNamespaceIgnored();
      }
      checked = true;
    } catch (TransportException e) {
      if (e.verdict() == Verdict.REFUSED) {
        checked = true;
      }
      log.warn(
          "Whether the option namespace={} separates anything cannot be verified; Apache's proxies"
              + " ignore it. {}",
          settings.namespace(),
          e.getMessage());
    }
  }

  private synchronized void reportNamespaceIgnored() {
    if (ignoredNamespaceWarnings.isEmpty()) {
      String risk =
          ("RocketMQ at %s ignores the option namespace=%s, so services of all namespaces share"
                  + " the same topics and groups, and take each other's messages. Remove the"
                  + " option, and separate them by the names of their topics and groups")
              .formatted(settings.endpoints(), settings.namespace());
      ignoredNamespaceWarnings = List.of(risk);
      log.warn("{}", risk);
    }
  }

  /** One warning if the option {@code namespace} is known to have no effect; otherwise empty. */
  public List<String> ignoredNamespaceWarnings() {
    return ignoredNamespaceWarnings;
  }
}
