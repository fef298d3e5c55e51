// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.store.RequiredStore;
import io.bowline.gap.GapStore;
import java.util.Optional;

/** The gap store of a consumer, which acknowledges nothing without it. */
public record GapStoreDependency(GapStore store, String topic, String group)
    implements RequiredStore {
  /** The gap store of these settings; empty if they have none. */
  public static Optional<RequiredStore> of(GapSettings settings) {
    return Optional.ofNullable(settings.store())
        .map(store -> new GapStoreDependency(store, settings.topic(), settings.group()));
  }

  @Override
  public String name() {
    return "gap store";
  }

  /**
   * Probes the store by reading a group that has no state. Probing by a claim would take a lane
   * from its owner.
   */
  @Override
  public void probe() {
    var _ = store.read(topic, group + ".probe");
  }

  /**
   * The gap store is blamed only once handlers have stopped. They can work without it until a lane
   * is full, so members must not leave earlier.
   */
  @Override
  public boolean couldOutageExplainStall(StalledConsumerState standstill) {
    return !standstill.handlerRunning() && standstill.awaitingGapSave();
  }
}
