// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.repair.engine.SeenSource.Comparison;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What the runs of a service remember of its sources, to notice one that is no longer compared. The
 * times are stored among the positions of the senders. Confined to one thread.
 */
final class SourceHistory {
  private static final String PREFIX = "sources:";
  private static final String READ_UNTIL = PREFIX + "read";
  private static final String COMPARED = PREFIX + "compared:";
  private static final String SENT = PREFIX + "sent:";

  /** So long a source counts as compared before, so that a deliberate change ends its alert. */
  private static final long MEMORY_MILLIS = Duration.ofDays(7).toMillis();

  /** A source counts as sending for so long after a message. No run reads older rows. */
  private static final long ACTIVE_MILLIS = Duration.ofDays(1).toMillis();

  /** A row may be committed so much later than its time. */
  private static final long OVERLAP_MILLIS = Duration.ofMinutes(1).toMillis();

  private final SelfCheckStore store;
  private final Map<String, Long> times;
  private final long now;

  /**
   * @param times the stored positions, which are changed in place
   */
  SourceHistory(SelfCheckStore store, Map<String, Long> times, long now) {
    this.store = store;
    this.times = times;
    this.now = now;
  }

  List<SeenSource> readAndRecord(Receiver receiver, Collection<Sender> senders) {
    times
        .entrySet()
        .removeIf(one -> one.getKey().startsWith(PREFIX) && one.getValue() < now - MEMORY_MILLIS);
    Map<String, Long> sends = new HashMap<>();
    times.forEach((key, at) -> {
      if (key.startsWith(SENT)) {
        sends.put(key.substring(SENT.length()), at);
      }
    });
    long readUntil = times.getOrDefault(READ_UNTIL, now - SeenSource.LOOK_BACK_MILLIS);
    long since = Math.max(now - ACTIVE_MILLIS, readUntil - OVERLAP_MILLIS);
    List<SeenSource> sources = SeenSource.readAll(receiver, senders, since, sends);
    times.put(READ_UNTIL, now);
    for (SeenSource source : sources) {
      if (source.comparison() == Comparison.IDS) {
        times.put(store.toStoredId(COMPARED + source.name()), now);
      } else if (source.lastSentAt() > now - MEMORY_MILLIS) {
        times.put(store.toStoredId(SENT + source.name()), source.lastSentAt());
      }
    }
    return sources;
  }

  /** Whether a source was compared, and has gone on sending since that ended. */
  boolean hasLapsed(SeenSource source) {
    long comparedAt =
        Math.max(
            source.lastWatermarkAt(),
            times.getOrDefault(store.toStoredId(COMPARED + source.name()), 0L));
    return source.comparison() == Comparison.NONE_OF_RELAY
        && comparedAt > now - MEMORY_MILLIS
        && source.lastSentAt() > comparedAt + SeenSource.MAX_WATERMARK_LAG_MILLIS
        && source.lastSentAt() > now - ACTIVE_MILLIS;
  }
}
