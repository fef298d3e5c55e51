// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

import io.bowline.engine.Internal;

/**
 * What the number of an arriving message shows.
 *
 * @deprecated internal; consumers count these in their metrics
 * @hidden
 */
@Internal
@Deprecated
public enum Sight {
  UNNUMBERED,
  IN_ORDER,
  AHEAD,
  LATE,
  DUPLICATE,
  BASELINE,
  BEFORE_BASELINE,
  RESTARTED,
  ZOMBIE,
  OTHER_LANE
}
