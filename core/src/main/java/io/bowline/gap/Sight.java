// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

/**
 * What the number of an arriving message shows.
 *
 * @deprecated internal; consumers count these in their metrics
 * @hidden
 */
@Deprecated
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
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
