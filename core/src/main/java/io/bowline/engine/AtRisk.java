// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A store that works, but whose server may have a setting under which it can lose data. Consumers
 * and relays that use such a store are DEGRADED. Thread-safe.
 */
public interface AtRisk {
  /** The settings that the store has found so far, a sentence each. It asks no server. */
  List<String> risks();

  /** The risks of a store; none if it does not report any. */
  static List<String> of(@Nullable Object store) {
    return store instanceof AtRisk known ? known.risks() : List.of();
  }
}
