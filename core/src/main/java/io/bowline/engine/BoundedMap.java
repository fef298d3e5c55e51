// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.LinkedHashMap;
import java.util.Map;

/** A map that drops the entry that was added first when it has too many. Pure; not thread-safe. */
public final class BoundedMap<K, V> extends LinkedHashMap<K, V> {
  private static final long serialVersionUID = 1;

  private final int maxEntries;

  public BoundedMap(int maxEntries) {
    this.maxEntries = maxEntries;
  }

  @Override
  protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
    return size() > maxEntries;
  }
}
