// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.BoundedMap;
import io.bowline.producer.EpochStore;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Keeps the epochs of closed producers in memory, so that a producer knows its predecessor in the
 * same process. The epoch of an open producer is not returned. Thread-safe.
 */
public final class RecentEpochs implements EpochStore {
  /** The most sources; the one closed longest ago is forgotten first. */
  public static final int MAX_SOURCES = 1_000;

  private final Map<String, Long> closedEpochBySource = new BoundedMap<>(MAX_SOURCES);

  /** An empty store. */
  public RecentEpochs() {}

  @Override
  public synchronized OptionalLong begin(String source, long epoch) {
    Long before = closedEpochBySource.remove(source);
    return before == null ? OptionalLong.empty() : OptionalLong.of(before);
  }

  @Override
  public synchronized void end(String source, long epoch) {
    closedEpochBySource.merge(source, epoch, Math::max);
  }
}
