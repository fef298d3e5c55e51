// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.repair.engine.RepairRefused;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.zip.CRC32;

/** Gives the gaps of a group short ids, and finds gaps by these ids. */
public final class ReportedGaps {
  /**
   * The advice for an operator about a gap whose known keys do not {@linkplain #namesAll cover all}
   * its lost messages.
   */
  public static final String UNNAMED =
      "a lost key is known only if one member received an earlier and a later message of it,"
          + " without a restart. An outbox with keepSent finds the messages by their numbers,"
          + " or by time with bowline gap resend --since. Without keepSent, compare the sender's"
          + " data with the receiver's, and apply the missing effects by hand";

  private ReportedGaps() {}

  /**
   * Returns a short id for a gap. The id changes with the gap's sequence numbers, so that a command
   * never acts on a gap that has changed.
   */
  public static String id(Gap gap) {
    CRC32 hash = new CRC32();
    hash.update(
        (gap.source() + List.of(gap.epoch(), gap.lane(), gap.from(), gap.to())).getBytes(UTF_8));
    return "%08x".formatted(hash.getValue());
  }

  /**
   * The error text for a topic and group that the store does not know, as after a misspelled name.
   */
  public static String unknown(String topic, String group) {
    return "The store has nothing for topic %s and group %s: check the names"
        .formatted(topic, group);
  }

  /**
   * Returns the reported gaps with these ids, or all if no id is given.
   *
   * @throws RepairRefused if a name or an id is unknown
   */
  public static List<Gap> chosen(GapStore gaps, String topic, String group, List<String> ids) {
    List<Gap> open = gaps.gaps(topic, group);
    if (open.isEmpty() && gaps.read(topic, group).isEmpty()) {
      throw new RepairRefused(unknown(topic, group));
    }
    List<Gap> chosen =
        open.stream()
            .filter(gap -> gap.state() == Gap.State.GAP)
            .filter(gap -> ids.isEmpty() || ids.contains(id(gap)))
            .toList();
    Set<String> unknown = new TreeSet<>(ids);
    chosen.forEach(gap -> unknown.remove(id(gap)));
    if (!unknown.isEmpty()) {
      throw new RepairRefused(
          "No reported gap has the id %s: it is closed, only suspected, or has changed. See bowline gaps"
              .formatted(String.join(", ", unknown)));
    }
    return chosen;
  }

  /** Whether a gap's keys account for all its messages, so that exactly those can be sent again. */
  public static boolean namesAll(Gap gap) {
    long named = gap.keys().stream().mapToLong(key -> key.to() - key.from() + 1).sum();
    return named > 0 && named >= gap.to() - gap.from() + 1;
  }
}
