// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;
import java.util.ArrayList;
import java.util.List;

/** What a detector reports, for tests that look only at gaps. */
public final class DueGaps {
  private DueGaps() {}

  /** Takes the detector's events, and returns the gaps that were found or have changed. */
  public static List<Gap> take(GapDetector detector, long nowMillis) {
    List<Gap> gaps = new ArrayList<>();
    for (GapEvent one : detector.takeGapEvents(nowMillis)) {
      switch (one) {
        case GapEvent.GapFound found -> gaps.add(found.gap());
        case GapEvent.GapChanged changed -> gaps.add(changed.gap());
        default -> {}
      }
    }
    return gaps;
  }
}
