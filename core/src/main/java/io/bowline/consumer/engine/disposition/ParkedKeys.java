// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The parked keys, each with the id of the message that it was parked for. In memory only, and
 * limited. It has no threads and no clock. Thread-safe.
 */
public final class ParkedKeys {
  private final int maxKeys;
  private final Map<String, String> messageIdByKey = new ConcurrentHashMap<>();

  /**
   * Starts with no key parked.
   *
   * @param maxKeys how many keys can be parked at once
   */
  public ParkedKeys(int maxKeys) {
    this.maxKeys = maxKeys;
  }

  /** Parks a key for this message; false if the limit is reached and this key is not parked. */
  synchronized boolean tryPark(String key, String messageId) {
    if (messageIdByKey.size() >= maxKeys && !messageIdByKey.containsKey(key)) {
      return false;
    }
    messageIdByKey.putIfAbsent(key, messageId);
    return true;
  }

  /** The id of the message that the key was parked for; null if it is not parked. */
  public @Nullable String causingMessageId(String key) {
    return messageIdByKey.get(key);
  }

  /** Handles the key again; false if it was not parked. */
  public boolean unpark(String key) {
    return messageIdByKey.remove(key) != null;
  }

  /** The keys that are parked now. */
  public Set<String> keys() {
    return Set.copyOf(messageIdByKey.keySet());
  }

  public int size() {
    return messageIdByKey.size();
  }

  int maxKeys() {
    return maxKeys;
  }
}
