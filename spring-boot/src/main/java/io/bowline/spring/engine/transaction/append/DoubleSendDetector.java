// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.engine.DeclaredEvent;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;

/**
 * Warns if one transaction both appends and publishes the same object. It keeps only the first
 * events and the latest, so that an import does not stay in memory. That suffices for code that
 * repeats the mistake, in one loop or in two. For the thread of the transaction.
 */
final class DoubleSendDetector {
  private static final int MAX_KEPT_EVENTS = 16;
  private static final ThrottledLog THROTTLED_LOG =
      new ThrottledLog(LoggerFactory.getLogger("io.bowline.warnings.event-sent-twice"));

  private final List<KeptEvent> kept = new ArrayList<>(1);

  private record KeptEvent(Object event, String topic, boolean published) {}

  void recordEvent(Object event, String topic, boolean published) {
    if (event instanceof Enum<?> || DeclaredEvent.ofValue(event).isEmpty()) {
      return; // a constant stands for many events, and publishing sends only declared ones
    }
    for (KeptEvent earlier : kept) {
      if (earlier.event == event && earlier.published != published && earlier.topic.equals(topic)) {
        String name = event.getClass().getName();
        THROTTLED_LOG.warnFor(
            name,
            "An event of {} was both published and passed to the TransactionalOutbox. Publishing"
                + " appends it too, so topic {} gets it twice, under two ids, and an inbox applies"
                + " both. Remove one of the two calls. Logged at most once a minute",
            name,
            LogSafeText.formatName(topic));
      }
    }
    if (kept.size() == MAX_KEPT_EVENTS) {
      kept.remove(MAX_KEPT_EVENTS - 1);
    }
    kept.add(new KeptEvent(event, topic, published));
  }
}
