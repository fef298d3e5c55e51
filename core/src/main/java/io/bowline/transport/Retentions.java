// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.audit.TopicAudit;
import io.bowline.engine.Internal;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How long topics keep messages, as far as audits have read it; consumers of this process check
 * their settings against it. Thread-safe.
 *
 * @hidden internal; read the retention from a {@link TopicAudit}
 */
@Internal
public final class Retentions {
  private final Map<String, Duration> retentionByTopic = new ConcurrentHashMap<>();

  /** Creates an instance that knows no topic's retention yet. */
  public Retentions() {}

  /** Records the retention of an audited topic; the latest audit that could read it counts. */
  public void read(TopicAudit audit) {
    audit.retention().value().ifPresent(kept -> retentionByTopic.put(audit.topic(), kept));
  }

  /**
   * How long a topic keeps messages; empty if no audit has read it, or if it keeps them {@linkplain
   * TopicAudit#FOR_EVER for ever}, which no deduplication can match.
   */
  public Optional<Duration> of(String topic) {
    return Optional.ofNullable(retentionByTopic.get(topic))
        .filter(kept -> kept.compareTo(TopicAudit.FOR_EVER) < 0);
  }
}
