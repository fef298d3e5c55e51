// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A store that works, but may have a setting under which it can lose data. Consumers and relays
 * that use it are DEGRADED. Thread-safe.
 */
// Public stores implement this, so programs compiled against a release may name its package.
public interface AtRisk {
  /** The unsafe settings found so far, one sentence each. Makes no request to a server. */
  List<String> risks();

  /** The risks of a store; none if it does not report any. */
  static List<String> of(@Nullable Object store) {
    return store instanceof AtRisk known ? known.risks() : List.of();
  }
}
