// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.message.Received;
import io.bowline.transport.Delivery;
import java.util.HashMap;
import java.util.Map;

/** What a first pass finds out, to decide how dead letters are changed. Pure. */
final class Survey {
  /**
   * Up to this many letters that stay are written back, which leaves a true backlog and no marks.
   */
  static final int FEW = 1_000;

  private final Selection selection;
  private final Marks marks;
  private final UnreadLetters order;
  private final Map<Integer, Long> records = new HashMap<>();
  private long matching;
  private long others;
  private boolean outOfOrder;

  Survey(Selection selection, Marks marks) {
    this.selection = selection;
    this.marks = marks;
    this.order = new UnreadLetters(selection);
  }

  void add(Delivery delivery, Received record) {
    records.merge(delivery.lane(), 1L, Long::sum);
    marks.note(delivery);
    if (!marks.isLetter(record) || selection.isOfOtherGroup(record)) {
      return;
    }
    if (!selection.selected().mayMatch(record)) {
      others++;
    } else if (++matching <= Marks.MAX_WRITTEN) {
      order.add(delivery);
      outOfOrder |= order.wasOvertaken(order.first());
      order.removeFirst();
    }
  }

  Countdown countdown() {
    return Countdown.of(records);
  }

  /**
   * Whether marks cost less than writing back the letters that stay. Letters that are out of order
   * are left to the run that sorts them. A mark follows its letter, so settled ones were counted.
   */
  boolean favoursMarks() {
    long staying = others - marks.size();
    if (matching == 0) {
      return staying > 0;
    }
    return staying > Math.max(FEW, matching)
        && marks.size() + matching <= Marks.MAX_WRITTEN
        && !outOfOrder;
  }

  boolean isEmpty() {
    return records.isEmpty();
  }
}
