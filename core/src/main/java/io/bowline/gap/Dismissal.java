// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

/** The result of dismissing a gap. */
public enum Dismissal {
  /** The gap is dismissed. */
  DISMISSED,
  /** Nothing was open: its messages arrived, or were dismissed or accounted for before. */
  NOT_OPEN,
  /** The gap's lane belongs to another member: ask that one. */
  NOT_HELD
}
