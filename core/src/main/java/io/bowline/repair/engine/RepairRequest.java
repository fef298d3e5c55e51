// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ShellWords;
import io.bowline.gap.Gap;
import io.bowline.message.engine.LostNumbers;
import io.bowline.message.engine.ReplayGroups;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.zip.CRC32;

/**
 * What a group with an inbox asks of one sender, which needs nothing of the group's database for
 * it.
 *
 * @param inboxSince since when the inbox has every row, so that it skips a copy that it does not
 *     need
 * @param expires from when the inbox may have purged the rows of an earlier run of this request
 */
public record RepairRequest(
    String topic,
    String group,
    String source,
    List<LostNumbers> lost,
    Instant inboxSince,
    Instant expires) {
  /** As long as an outbox keeps its copies by default, and shorter than an inbox its rows. */
  private static final Duration VALIDITY = Duration.ofDays(3);

  /** The most gaps of one request, so that its command fits into a line of a log. */
  private static final int MAX_GAPS = 200;

  /** Whether a gap is reported, and has numbers that an outbox may know, also of its copies. */
  public static boolean covers(Gap gap) {
    return gap.state() == Gap.State.GAP
        && gap.cause() == Gap.Cause.UNKNOWN
        && gap.from() > 0
        && ReplayGroups.ownerOf(gap.source()).map(gap.group()::equals).orElse(true);
  }

  /** The requests that cover a group's gaps, by source; none if the group has no inbox. */
  public static List<RepairRequest> read(Receiver receiver, List<Gap> gaps) {
    Map<String, List<Gap>> bySource =
        gaps.stream()
            .filter(RepairRequest::covers)
            .collect(Collectors.groupingBy(Gap::source, TreeMap::new, Collectors.toList()));
    OptionalLong since =
        bySource.isEmpty() ? OptionalLong.empty() : receiver.effects().findCompleteSince();
    if (since.isEmpty()) {
      return List.of();
    }
    Instant expires =
        Instant.ofEpochMilli(receiver.effects().queryNowMillis())
            .plus(VALIDITY)
            .truncatedTo(ChronoUnit.HOURS);
    return bySource.values().stream()
        .flatMap(ofSource -> ofSource.stream().gather(Gatherers.windowFixed(MAX_GAPS)))
        .map(some ->
            new RepairRequest(
                receiver.topic(),
                receiver.group(),
                some.getFirst().source(),
                some.stream()
                    .map(gap -> new LostNumbers(gap.epoch(), gap.lane(), gap.from(), gap.to()))
                    .toList(),
                Instant.ofEpochMilli(since.getAsLong()),
                expires))
        .toList();
  }

  /** The words that precede the {@link #command}. */
  public String introduction() {
    if (ReplayGroups.isReplayGroup(source)) {
      return "If these lost messages were copies from an outbox, its operator resends them by:";
    }
    return "If %s has sent the lost messages through an outbox, its operator resends them by:"
        .formatted(LogSafeText.formatName(source));
  }

  /** Reveals a changed name, since only this group is known to skip copies. It is no signature. */
  public String checksum() {
    CRC32 names = new CRC32();
    names.update(String.join("\n", topic, group, source).getBytes(UTF_8));
    return "%08x".formatted(names.getValue());
  }

  /** The command for the sender's operator, for a POSIX shell. */
  public String command() {
    return "bowline repair \"$BROKER\" \"$OUTBOX_STORE\" %s %s --source=%s --lost=%s --inbox-since=%s --expires=%s --checksum=%s"
        .formatted(
            ShellWords.quote(topic),
            ShellWords.quote(group),
            ShellWords.quote(source),
            lost.stream().map(LostNumbers::toString).collect(Collectors.joining(",")),
            inboxSince,
            expires,
            checksum());
  }
}
