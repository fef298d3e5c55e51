// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.LaneNumber;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.message.engine.FormerIdSuffix;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.ExpiredPositionRecovery;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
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
 * <p>A {@linkplain ReplayPositionBackup position mark} settles all letters of its lane before a
 * position.
 */
final class DeadLetterMarks {
  /**
   * A replay adds no marks for settled dead letters beyond this number. It writes the remaining
   * letters back instead, which removes all marks.
   */
  static final int MAX_WRITTEN_MARKS = 10_000;

  /**
   * The most marks of settled dead letters that are read, with room for those of concurrent
   * replays. The letters of further marks are shown again.
   */
  private static final int MAX_READ_MARKS = 5 * MAX_WRITTEN_MARKS;

  private static final String SETTLED_HEADER = DeadLetterHeaders.PREFIX + "settled";
  private static final String SETTLED_BEFORE_HEADER = SETTLED_HEADER + "-before";
  private static final Pattern POSITION_PATTERN = Pattern.compile("([0-9]{1,18}) (.+)");
  private static final int MAX_ID_CHARS = 100;

  private final ReplayRequest request;
  private final String topic;

  /** The sources of this group's marks, one for each spelling of the group. */
  private final List<String> markSourceNames;

  private final NavigableSet<String> settledLetters = new TreeSet<>();

  /**
   * The broker's support for group positions that expire; null if it keeps them permanently, so
   * that they need not be saved in the dead-letter topic.
   */
  private final @Nullable ExpiredPositionRecovery expiringPositions;

  /**
   * For each lane, the highest position before which a record in the topic declares all dead
   * letters replayed or discarded.
   */
  private final Map<Integer, Long> settledBeforePositionByLane = new HashMap<>();

  private final Map<Integer, Long> firstPositionByLane = new HashMap<>();
  private @Nullable String topicLogId;

  DeadLetterMarks(ReplayRequest selection, Transport transport) {
    this.expiringPositions = transport.capability(ExpiredPositionRecovery.class).orElse(null);
    this.topic = selection.topic();
    this.request = selection;
    this.markSourceNames =
        selection.spellings().ofGroup().stream().map(DeadLetterMarks::markSourceNameOf).toList();
  }

  private static String markSourceNameOf(String group) {
    return group + ".settled";
  }

  /**
   * Remembers a record if it is a mark for settled dead letters of this group. For most letters no
   * headers are decoded.
   */
  void recordIfMark(Delivery record) {
    if (expiringPositions != null && !firstPositionByLane.containsKey(record.lane())) {
      firstPositionByLane.put(record.lane(), numericPosition(record.asReceived()));
    }
    if (record.body().length > 0
        || record.key() != null
        || !markSourceNames.contains(record.headers().getOrDefault(DeadLetterHeaders.GROUP, ""))) {
      return;
    }
    String letter = record.headers().get(SETTLED_HEADER);
    if (letter != null && settledLetters.size() < MAX_READ_MARKS) {
      settledLetters.add(letter);
    }
    Matcher before =
        POSITION_PATTERN.matcher(record.headers().getOrDefault(SETTLED_BEFORE_HEADER, ""));
    if (expiringPositions != null && before.matches() && before.group(2).equals(topicLogId())) {
      long position =
          Math.min(Long.parseLong(before.group(1)), numericPosition(record.asReceived()));
      settledBeforePositionByLane.merge(record.lane(), position, Math::max);
    }
  }

  private String topicLogId() {
    if (topicLogId == null) {
      topicLogId = Objects.requireNonNull(expiringPositions).logId(topic);
    }
    return topicLogId;
  }

  /** The position of a record as a number. It works only for a broker whose positions expire. */
  static long numericPosition(Received record) {
    return Long.parseLong(record.origin().position());
  }

  /** How many single dead letters have a mark, which says that they were replayed or discarded. */
  int letterMarkCount() {
    return settledLetters.size();
  }

  /**
   * Whether no record has been read that declares dead letters of this group replayed or discarded.
   */
  boolean isEmpty() {
    return settledLetters.isEmpty() && settledBeforePositionByLane.isEmpty();
  }

  /**
   * Whether any record that was read so far might be a dead letter that is already replayed or
   * discarded.
   */
  boolean mayHaveSeenSettledLetters() {
    return !settledLetters.isEmpty()
        || (!settledBeforePositionByLane.isEmpty() && !positionsForgottenByBroker().isEmpty());
  }

  /**
   * By lane, the positions saved in marks that are ahead of where reading began, which means that
   * the broker has forgotten them.
   */
  Map<Integer, Long> positionsForgottenByBroker() {
    Map<Integer, Long> ahead = new HashMap<>(settledBeforePositionByLane);
    ahead
        .entrySet()
        .removeIf(mark -> mark.getValue() <= firstPositionByLane.getOrDefault(mark.getKey(), 0L));
    return ahead;
  }

  /**
   * The position before which marks say that all dead letters of the lane are settled; 0 if none
   * says so.
   */
  long settledBeforePosition(int lane) {
    return settledBeforePositionByLane.getOrDefault(lane, 0L);
  }

  /** Whether a record is a dead letter, of any group, that no known mark has settled. */
  boolean isUnsettledLetter(Received record) {
    return !Watermark.is(record)
        && !EarlierLetterHeaders.isReturnedMessage(record)
        && (settledLetters.isEmpty() || !hasLetterMark(record))
        && (settledBeforePositionByLane.isEmpty()
            || numericPosition(record) >= settledBeforePosition(record.origin().lane()));
  }

  private boolean hasLetterMark(Received letter) {
    String identity = identityOf(letter);
    if (settledLetters.contains(identity)) {
      return true;
    }
    // Under another spelling of the topic, versions up to 1.4.0 marked the id with a suffix.
    String suffixed =
        request.spellings().ofTopic().size() > 1 ? settledLetters.ceiling(identity + "~") : null;
    return suffixed != null && suffixed.startsWith(identity + "~");
  }

  /** Creates the record which says that this dead letter was replayed or discarded. */
  Outgoing createLetterMark(Received letter, Instant now) {
    Received.Origin at = letter.origin();
    return createMarkRecord(
        request.groupAsSpelledBy(letter),
        at.lane(),
        at.position(),
        SETTLED_HEADER,
        identityOf(letter),
        now);
  }

  /**
   * Creates the record which says that all dead letters of a lane before this position are settled.
   */
  Outgoing createPositionMark(int lane, long position, Instant now) {
    return createMarkRecord(
        request.group(),
        lane,
        "before-" + position,
        SETTLED_BEFORE_HEADER,
        position + " " + topicLogId(),
        now);
  }

  private Outgoing createMarkRecord(
      String group, int lane, String name, String header, String value, Instant now) {
    String markSourceName = markSourceNameOf(group);
    LaneNumber nothingSent = new LaneNumber(lane, 1, 0, List.of(), 0, LaneNumber.NOT_KNOWN);
    Watermark last = new Watermark(markSourceName, 1, nothingSent, now.toEpochMilli(), 1, true);
    Map<String, String> headers =
        Map.of(
            Watermark.HEADER, last.text(), DeadLetterHeaders.GROUP, markSourceName, header, value);
    return new Outgoing(
        markSourceName + "/" + lane + "/" + name, topic, lane, null, headers, new byte[0]);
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
        + LogSafeText.truncateAndEscape(FormerIdSuffix.idForStampOfCopy(letter), MAX_ID_CHARS);
  }
}
