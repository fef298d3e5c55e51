// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.audit.Audited;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.engine.TopicAuditQueue.Broker;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The audit of a connection whose user has chosen none. It checks each topic at its first use, on a
 * thread of its own, and only logs. Thread-safe.
 */
public final class BackgroundAudit implements AutoCloseable {
  /** Audits nothing. */
  public static final BackgroundAudit NONE = new BackgroundAudit(null);

  /** The most uses of topics that one connection audits. */
  private static final int MAX_USES = 1_000;

  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(localhost|127[.][0-9.]+|\\[::1]):[0-9]+");

  private final @Nullable Supplier<Optional<Broker>> broker;
  private final TopicAuditQueue queue = new TopicAuditQueue();
  private final Set<Audited> requested = new HashSet<>();

  private BackgroundAudit(@Nullable Supplier<Optional<Broker>> broker) {
    this.broker = broker;
  }

  /** The audit of a broker, or {@link #NONE} for one on this machine, as in development. */
  public static BackgroundAudit of(BrokerAddress address, Supplier<BrokerAdmin> admin) {
    return address.scheme().equals("memory")
            || address.hosts(0).stream().allMatch(LOOPBACK.asMatchPredicate())
        ? NONE
        : new BackgroundAudit(() -> Optional.of(new Broker(address.toString(), admin.get())));
  }

  /** Starts the audit of a producer's topic, unless that was done. Neither waits nor throws. */
  public void requestForSending(String topic) {
    request(Audited.topic(topic));
  }

  /** Starts the audit of a group's topic, unless that was done. Neither waits nor throws. */
  public void requestForGroup(String topic, String group, @Nullable String deadLetterTopic) {
    if (broker != null) {
      Audited use = Audited.topic(topic).groups(group);
      request(deadLetterTopic == null ? use : use.deadLetters(deadLetterTopic));
    }
  }

  private void request(Audited use) {
    if (broker != null) {
      synchronized (this) {
        if (requested.size() < MAX_USES && requested.add(use)) {
          queue.add("", broker, use, _ -> {});
        }
      }
    }
  }

  @Override
  public void close() {
    queue.close();
  }
}
