// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The starter's relays in one service, from their start until they close. Thread-safe. */
public final class RunningRelays {
  private final Set<RelayLifecycle> relays = ConcurrentHashMap.newKeySet();

  void add(RelayLifecycle relay) {
    relays.add(relay);
  }

  void remove(RelayLifecycle relay) {
    relays.remove(relay);
  }

  /** Whether other instances were last seen to relay each of these outboxes too. */
  boolean allHavePeers() {
    return !relays.isEmpty() && relays.stream().allMatch(RelayLifecycle::hasPeers);
  }
}
