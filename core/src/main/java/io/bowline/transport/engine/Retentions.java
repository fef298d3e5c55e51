// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.TopicAudit;
import io.bowline.transport.BrokerAdmin;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How long topics keep messages, as far as audits have read it; consumers of this process check
 * their settings against it. Thread-safe.
 */
public final class Retentions {
  private final Map<String, Duration> retentionByTopic = new ConcurrentHashMap<>();
  private final Map<String, Duration> enforcedByTopic = new ConcurrentHashMap<>();

  /** Creates an instance that knows no topic's retention yet. */
  public Retentions() {}

  /** Asks the broker for a retention, and records nothing; empty if the broker does not say. */
  public static Optional<Duration> fetch(BrokerAdmin admin, String topic) {
    return admin.audit(topic).retention().value();
  }

  /** Records the retention of an audited topic; the latest audit that could read it counts. */
  public void recordAudit(TopicAudit audit) {
    audit.retention().value().ifPresent(kept -> retentionByTopic.put(audit.topic(), kept));
  }

  /**
   * How long a topic keeps messages; empty if no audit has read it, or if it keeps them {@linkplain
   * TopicAudit#FOR_EVER for ever}, which no deduplication can match.
   */
  public Optional<Duration> findRetention(String topic) {
    return Optional.ofNullable(retentionByTopic.get(topic))
        .filter(kept -> kept.compareTo(TopicAudit.FOR_EVER) < 0);
  }

  /**
   * Records that an audit was enforced, so that a consumer must cover the retention that it read.
   */
  public void recordEnforcedAudit(TopicAudit audit) {
    audit.retention().value().ifPresent(kept -> enforcedByTopic.put(audit.topic(), kept));
  }

  /** Whether an enforced audit has read the retention that {@link #findRetention} returns. */
  public boolean isEnforced(String topic) {
    return findRetention(topic).filter(kept -> kept.equals(enforcedByTopic.get(topic))).isPresent();
  }
}
