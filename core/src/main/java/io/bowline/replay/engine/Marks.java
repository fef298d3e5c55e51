// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.UserText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The dead letters of a group that were replayed or discarded where they are. A broker with one
 * position for each lane cannot remove a letter from its middle, so a small record, the mark, is
 * appended for it. Pure.
 *
 * <p>A mark is in the lane of its letter and after it. So neither the group's position nor
 * retention removes it first, and a lost mark shows a letter again, but never hides another. It has
 * the form of a watermark, which consumers skip, and names a group that does not exist, so that
 * released versions do not list or replay it.
 */
final class Marks {
  /** A run adds no marks beyond this number: it writes the letters back, which removes all. */
  static final int MAX_WRITTEN = 10_000;

  /** Leaves room for concurrent runs. The letters of further marks are shown again. */
  private static final int MAX_READ = 5 * MAX_WRITTEN;

  private static final String HEADER = DeadLetterHeaders.PREFIX + "settled";
  private static final int MAX_ID = 100;

  private final String topic;
  private final String source;
  private final Set<String> settled = new HashSet<>();

  Marks(Selection selection) {
    this.topic = selection.topic();
    this.source = selection.group() + ".settled";
  }

  /** Notes a record if it is a mark of this group. Decodes no headers of most letters. */
  void note(Delivery record) {
    if (record.body().length == 0 && record.key() == null && settled.size() < MAX_READ) {
      String letter = record.headers().get(HEADER);
      if (letter != null && source.equals(record.headers().get(DeadLetterHeaders.GROUP))) {
        settled.add(letter);
      }
    }
  }

  int size() {
    return settled.size();
  }

  /** Whether a record is a dead letter, of any group, that no noted mark has settled. */
  boolean isLetter(Received record) {
    return !Watermark.is(record) && (settled.isEmpty() || !settled.contains(identity(record)));
  }

  /** The mark of a letter. */
  Outgoing of(Received letter, Instant now) {
    int lane = letter.origin().lane();
    LaneNumber nothingSent = new LaneNumber(lane, 1, 0, List.of(), 0, LaneNumber.NOT_KNOWN);
    Watermark last = new Watermark(source, 1, nothingSent, now.toEpochMilli(), 1, true);
    Map<String, String> headers =
        Map.of(
            Watermark.HEADER,
            last.text(),
            DeadLetterHeaders.GROUP,
            source,
            HEADER,
            identity(letter));
    return new Outgoing(
        source + "/" + lane + "/" + letter.origin().position(),
        topic,
        lane,
        null,
        headers,
        new byte[0]);
  }

  /** With the id, since a mirror of the topic has other messages at the same positions. */
  private static String identity(Received letter) {
    Received.Origin at = letter.origin();
    return at.lane() + "/" + at.position() + " " + UserText.shown(letter.id(), MAX_ID);
  }
}
