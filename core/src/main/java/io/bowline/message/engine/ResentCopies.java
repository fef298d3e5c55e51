// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.engine.PercentEncoder;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Message;
import io.bowline.message.Received;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * The form of a kept message that is sent again to one group. It is addressed as a replay is, but
 * belongs to no replay run, so the group still applies its tag filter. The reasons are in {@code
 * docs/internals/decisions/resent-copies.md}. Pure.
 */
public final class ResentCopies {
  /** What {@link DeadLetterHeaders#REPLAY_FOR} has in the place of a run. It must never change. */
  public static final String NO_RUN = "null";

  /** The header with the source and the lost numbers of a copy's original. */
  public static final String ORIGINAL = "bowline-resent-original";

  private static final Set<String> REPLAY_HEADERS =
      Set.of(
          DeadLetterHeaders.REPLAYS,
          DeadLetterHeaders.REPLAY_RUN,
          DeadLetterHeaders.REPLAYED_STAMP,
          DeadLetterHeaders.REPLAY_FOR,
          DeadLetterHeaders.REPLAY_NOT_FOR);

  private ResentCopies() {}

  /** The copy for a group, which a producer with the source {@code <group>.replay} must send. */
  public static Message addressTo(String group, Message kept) {
    return kept.withoutHeaders(REPLAY_HEADERS::contains)
        .header(DeadLetterHeaders.REPLAY_FOR, group + " " + NO_RUN);
  }

  /** The value of {@link #ORIGINAL}, as in {@code 19aa3c5e8d01f2:7:3;shop}. */
  public static String formatOriginal(String source, List<LostNumbers> numbers) {
    return numbers.stream().map(LostNumbers::toString).collect(Collectors.joining(","))
        + ";"
        + PercentEncoder.encode(source);
  }

  /** Visits the source and the numbers that a copy for this group replaces; none for any other. */
  public static void forEachOriginal(
      String group, Received message, BiConsumer<String, LostNumbers> visitor) {
    String original = message.headers().get(ORIGINAL);
    if (original == null
        || message.stampMismatched()
        || message.stamp().filter(by -> by.source().equals(ReplayGroups.of(group))).isEmpty()
        || !(group + " " + NO_RUN).equals(message.headers().get(DeadLetterHeaders.REPLAY_FOR))) {
      return;
    }
    String[] parts = original.split(";", -1);
    Optional<String> source = parts.length < 2 ? Optional.empty() : decode(parts[1]);
    for (String numbers : parts[0].split(",", -1)) {
      source.ifPresent(
          name -> LostNumbers.parse(numbers).ifPresent(one -> visitor.accept(name, one)));
    }
  }

  private static Optional<String> decode(String text) {
    try {
      return Optional.of(StampParser.percentDecode(text));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Whether the headers of an outgoing message, with its stamp, are those of such a copy. */
  public static boolean isResentCopy(Map<String, String> headers) {
    String address = headers.get(DeadLetterHeaders.REPLAY_FOR);
    return address != null
        && !headers.containsKey(DeadLetterHeaders.REPLAY_RUN)
        && StampCodec.read(headers.getOrDefault(StampCodec.HEADER, ""))
            .flatMap(stamp -> ReplayGroups.ownerOf(stamp.source()))
            .filter(group -> address.equals(group + " " + NO_RUN))
            .isPresent();
  }
}
