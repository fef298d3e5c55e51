// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.GapAccess;
import io.bowline.gap.Gap;
import io.bowline.repair.engine.CheckedGap;
import io.bowline.repair.engine.JudgedMessage;
import io.bowline.repair.engine.MessageVerdict;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a page shows of the verdicts of a group's gaps. Immutable.
 *
 * @param summaries has only the gaps of which an outbox keeps messages
 * @param whyNone why the messages have no verdicts; null if they have, or need none
 */
record GapVerdicts(Map<Gap, Summary> summaries, @Nullable String whyNone) {
  static final GapVerdicts NONE = new GapVerdicts(Map.of(), null);

  private static final int MAX_MESSAGES_SHOWN = 50;

  /**
   * The verdicts of one gap.
   *
   * @param shown its first messages, the worst first
   */
  record Summary(
      CheckedGap.State state,
      boolean needsResend,
      Map<MessageVerdict, Long> counts,
      List<JudgedMessage> shown) {
    private static Summary of(CheckedGap gap) {
      Map<MessageVerdict, Long> counts = new EnumMap<>(MessageVerdict.class);
      gap.messages().forEach(one -> counts.merge(one.verdict(), 1L, Long::sum));
      return new Summary(
          gap.state(),
          gap.messages().stream().anyMatch(JudgedMessage::isLacking),
          counts,
          gap.messages().stream()
              .sorted(
                  Comparator.comparing((JudgedMessage one) -> one.verdict().severity()).reversed())
              .limit(MAX_MESSAGES_SHOWN)
              .toList());
    }

    private Map<String, Object> toModel() {
      long all = counts.values().stream().mapToLong(Long::longValue).sum();
      return PageView.model(
          "counts",
          counts.entrySet().stream()
              .map(one -> PageFormatter.formatNumber(one.getValue()) + " " + one.getKey().label())
              .collect(Collectors.joining(", ")),
          "unexplained",
          state == CheckedGap.State.UNEXPLAINED,
          "listed",
          !shown.isEmpty(),
          "more",
          all > shown.size() ? shown.size() : null,
          "messages",
          shown.stream().map(GapVerdicts::messageRow).toList());
    }
  }

  /** Asks the engine. A failure is only noted, since the gaps must be shown in any case. */
  static GapVerdicts read(GapAccess access, List<Gap> gaps) {
    Gap any = gaps.getFirst();
    try {
      return access
          .tryWithEngine(any.topic(), any.group(), repair -> repair.judgeGaps(gaps))
          .map(GapVerdicts::of)
          .orElseGet(() ->
              new GapVerdicts(
                  Map.of(),
                  "no store has an inbox of this group, so it is not known which messages have"
                      + " taken effect"));
    } catch (RuntimeException failed) {
      return new GapVerdicts(
          Map.of(), Objects.requireNonNullElse(failed.getMessage(), failed.toString()));
    }
  }

  private static GapVerdicts of(List<CheckedGap> gaps) {
    Map<Gap, Summary> summaries = new HashMap<>();
    gaps.stream()
        .filter(one -> one.state() == CheckedGap.State.SETTLED || !one.messages().isEmpty())
        .forEach(one -> summaries.put(one.gap(), Summary.of(one)));
    return new GapVerdicts(summaries, null);
  }

  boolean isSettled(Gap gap) {
    Summary summary = summaries.get(gap);
    return summary != null && summary.state == CheckedGap.State.SETTLED;
  }

  boolean needsResend(Gap gap) {
    Summary summary = summaries.get(gap);
    return summary != null && summary.needsResend;
  }

  /** Null if the messages of this gap have no verdicts. */
  @Nullable Map<String, Object> modelOf(Gap gap) {
    Summary summary = summaries.get(gap);
    return summary == null ? null : summary.toModel();
  }

  private static Map<String, Object> messageRow(JudgedMessage message) {
    return PageView.model(
        "id", PageFormatter.formatName(message.id()),
        "key", PageFormatter.formatName(message.key()),
        "sent", PageFormatter.timeModel(Instant.ofEpochMilli(message.at())),
        "verdict", message.verdict().label(),
        "level", levelOf(message.verdict()));
  }

  /** The style class of a verdict. */
  static String levelOf(MessageVerdict verdict) {
    return switch (verdict.severity()) {
      case SETTLED -> verdict == MessageVerdict.APPLIED ? "good" : "none";
      case PENDING, DOUBT -> "warn";
      case LOSS -> "bad";
    };
  }
}
