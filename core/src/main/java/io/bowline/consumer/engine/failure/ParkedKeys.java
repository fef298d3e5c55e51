// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The parked keys, each with the id of the message that it was parked for. In memory only, and
 * limited. It has no threads and no clock. Thread-safe.
 */
public final class ParkedKeys {
  private final int most;
  private final Map<String, String> parked = new ConcurrentHashMap<>();

  /**
   * Starts with no key parked.
   *
   * @param most how many keys can be parked at once
   */
  public ParkedKeys(int most) {
    this.most = most;
  }

  /** Parks a key for this message; false if the limit is reached and this key is not parked. */
  synchronized boolean park(String key, String id) {
    if (parked.size() >= most && !parked.containsKey(key)) {
      return false;
    }
    parked.putIfAbsent(key, id);
    return true;
  }

  /** The id of the message that the key was parked for; null if it is not parked. */
  @Nullable String parkedFor(String key) {
    return parked.get(key);
  }

  /** Handles the key again; false if it was not parked. */
  public boolean unpark(String key) {
    return parked.remove(key) != null;
  }

  /** The keys that are parked now. */
  public Set<String> keys() {
    return Set.copyOf(parked.keySet());
  }

  public int size() {
    return parked.size();
  }

  int most() {
    return most;
  }
}
