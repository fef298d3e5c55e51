// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Message;
import io.bowline.sequence.SequenceKey;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * Counts the keys whose counters one transaction locks, and warns once if there are so many that
 * other transactions will wait for seconds. Thread-safe.
 */
public final class AppendedKeyCounter {
  private static final ThrottledLog THROTTLED_LOG =
      new ThrottledLog(LoggerFactory.getLogger("io.bowline.warnings.large-transaction"));

  /** The most keys of a transaction without a warning. No more than one further key is kept. */
  private static final int MAX_KEYS = 10_000;

  private final Set<SequenceKey> keys = new HashSet<>();

  /** Counts all keys of a transaction at once, given the key of each of its rows. */
  public static void warnIfTooMany(String outboxName, List<SequenceKey> keyOfEachRow) {
    if (keyOfEachRow.size() > MAX_KEYS) {
      AppendedKeyCounter counter = new AppendedKeyCounter();
      keyOfEachRow.forEach(key -> counter.countKey(outboxName, key));
    }
  }

  /** Counts the keys of those messages that have one. */
  public void countKeysOf(String outboxName, List<Message> messages) {
    for (Message message : messages) {
      message.key().ifPresent(key -> countKey(outboxName, new SequenceKey(message.topic(), key)));
    }
  }

  public synchronized void countKey(String outboxName, SequenceKey key) {
    if (keys.size() <= MAX_KEYS && keys.add(key) && keys.size() > MAX_KEYS) {
      THROTTLED_LOG.warnFor(
          outboxName,
          "A transaction has appended messages of more than {} keys to outbox {}, among them for"
              + " topic {}. It locks the counters of all these keys until it ends, so other"
              + " transactions that append to one of them wait or fail, and can use up the"
              + " connection pool. Commit after about 1000 messages",
          MAX_KEYS,
          outboxName,
          LogSafeText.formatName(key.topic()));
    }
  }
}
