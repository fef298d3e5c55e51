// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.UserText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.ExpiringPositions;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters of a group that were replayed or discarded where they are. A broker with one
 * position for each lane cannot remove a letter from its middle, so a small record, the mark, is
 * appended for it. Confined to one thread.
 *
 * <p>A mark is in the lane of its letter and after it. So neither the group's position nor
 * retention removes it first, and a lost mark shows a letter again, but never hides another. It has
 * the form of a watermark, which consumers skip, and names a group that does not exist, so that
 * released versions do not list or replay it.
 *
 * <p>A {@linkplain PositionMarks position mark} settles all letters of its lane before a position.
 */
final class Marks {
  /** A run adds no marks beyond this number: it writes the letters back, which removes all. */
  static final int MAX_WRITTEN_MARKS = 10_000;

  /**
   * The most marks that are read, with room for those of concurrent runs. The letters of further
   * marks are shown again.
   */
  private static final int MAX_READ_MARKS = 5 * MAX_WRITTEN_MARKS;

  private static final String SETTLED_HEADER = DeadLetterHeaders.PREFIX + "settled";
  private static final String POSITION_HEADER = SETTLED_HEADER + "-before";
  private static final Pattern POSITION_PATTERN = Pattern.compile("([0-9]{1,18}) (.+)");
  private static final int MAX_ID_CHARS = 100;

  private final String topic;
  private final String source;
  private final Set<String> settledLetters = new HashSet<>();

  /**
   * The broker's support for positions that expire; null if it keeps them permanently, so that
   * there are no position marks.
   */
  private final @Nullable ExpiringPositions expiringPositions;

  /** By lane: the highest position mark, and the position of the first record that was noted. */
  private final Map<Integer, Long> settledBefore = new HashMap<>();

  private final Map<Integer, Long> firstPositionByLane = new HashMap<>();
  private @Nullable String logId;

  Marks(Selection selection, Transport transport) {
    this.expiringPositions = transport.capability(ExpiringPositions.class).orElse(null);
    this.topic = selection.topic();
    this.source = selection.group() + ".settled";
  }

  /** Notes a record if it is a mark of this group. Decodes no headers of most letters. */
  void noteIfMark(Delivery record) {
    if (expiringPositions != null && !firstPositionByLane.containsKey(record.lane())) {
      firstPositionByLane.put(record.lane(), numericPosition(record.asReceived()));
    }
    if (record.body().length > 0
        || record.key() != null
        || !source.equals(record.headers().get(DeadLetterHeaders.GROUP))) {
      return;
    }
    String letter = record.headers().get(SETTLED_HEADER);
    if (letter != null && settledLetters.size() < MAX_READ_MARKS) {
      settledLetters.add(letter);
    }
    Matcher before = POSITION_PATTERN.matcher(record.headers().getOrDefault(POSITION_HEADER, ""));
    if (expiringPositions != null && before.matches() && before.group(2).equals(logId())) {
      long position =
          Math.min(Long.parseLong(before.group(1)), numericPosition(record.asReceived()));
      settledBefore.merge(record.lane(), position, Math::max);
    }
  }

  private String logId() {
    if (logId == null) {
      logId = Objects.requireNonNull(expiringPositions).logId(topic);
    }
    return logId;
  }

  /** The position of a record as a number. It works only for a broker whose positions expire. */
  static long numericPosition(Received record) {
    return Long.parseLong(record.origin().position());
  }

  /** How many single letters are marked. */
  int size() {
    return settledLetters.size();
  }

  /** Whether no mark of this group was noted. */
  boolean isEmpty() {
    return settledLetters.isEmpty() && settledBefore.isEmpty();
  }

  /** Whether any of the noted records may be a settled letter. */
  boolean mayHideAnyLetter() {
    return !settledLetters.isEmpty()
        || (!settledBefore.isEmpty() && !forgottenPositions().isEmpty());
  }

  /** The position marks that are ahead of where the reading began, by lane. */
  Map<Integer, Long> forgottenPositions() {
    Map<Integer, Long> ahead = new HashMap<>(settledBefore);
    ahead
        .entrySet()
        .removeIf(mark -> mark.getValue() <= firstPositionByLane.getOrDefault(mark.getKey(), 0L));
    return ahead;
  }

  /** The highest position mark of a lane; 0 without one. */
  long settledBefore(int lane) {
    return settledBefore.getOrDefault(lane, 0L);
  }

  /** Whether a record is a dead letter, of any group, that no noted mark has settled. */
  boolean isUnsettledLetter(Received record) {
    return !Watermark.is(record)
        && (settledLetters.isEmpty() || !settledLetters.contains(identityOf(record)))
        && (settledBefore.isEmpty()
            || numericPosition(record) >= settledBefore(record.origin().lane()));
  }

  /** The mark of a letter. */
  Outgoing createLetterMark(Received letter, Instant now) {
    Received.Origin at = letter.origin();
    return createMarkRecord(at.lane(), at.position(), SETTLED_HEADER, identityOf(letter), now);
  }

  /** The mark of all letters of a lane before a position. */
  Outgoing createPositionMark(int lane, long position, Instant now) {
    return createMarkRecord(
        lane, "before-" + position, POSITION_HEADER, position + " " + logId(), now);
  }

  private Outgoing createMarkRecord(
      int lane, String name, String header, String value, Instant now) {
    LaneNumber nothingSent = new LaneNumber(lane, 1, 0, List.of(), 0, LaneNumber.NOT_KNOWN);
    Watermark last = new Watermark(source, 1, nothingSent, now.toEpochMilli(), 1, true);
    Map<String, String> headers =
        Map.of(Watermark.HEADER, last.text(), DeadLetterHeaders.GROUP, source, header, value);
    return new Outgoing(source + "/" + lane + "/" + name, topic, lane, null, headers, new byte[0]);
  }

  /**
   * Identifies a letter by lane, position and id. The id is needed because a mirror of the topic
   * has other messages at the same positions.
   */
  private static String identityOf(Received letter) {
    Received.Origin at = letter.origin();
    return at.lane()
        + "/"
        + at.position()
        + " "
        + UserText.truncateAndEscape(letter.id(), MAX_ID_CHARS);
  }
}
