// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.text.BidiControls;
import io.bowline.cli.text.BodyExcerpt;
import io.bowline.cli.text.BodyText;
import io.bowline.cli.text.CredentialHeaders;
import io.bowline.cli.text.Spans;
import io.bowline.engine.LogSafeText;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Prepares values for pages: bounded, without secrets, with visible control characters.
 * Thread-safe.
 */
final class PageFormatter {
  /** The most that is shown or edited of a body: 64 KiB. */
  static final int MAX_BODY_BYTES = 64 << 10;

  private static final int MAX_NAME_CHARS = 255;
  private static final int MAX_TEXT_CHARS = 2_500;
  private static final int MAX_MULTILINE_CHARS = 10_000;
  private static final int MAX_HEADERS = 200;
  private static final DateTimeFormatter DATE_AND_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ssXXX", Locale.ROOT);

  private final UnaryOperator<String> secretMasker;

  PageFormatter(UnaryOperator<String> secretMasker) {
    this.secretMasker = secretMasker;
  }

  /**
   * Shortens and escapes a topic, group, key or id. Secrets in it are not masked, since links
   * contain the name anyway.
   */
  static String formatName(@Nullable String name) {
    return name == null
        ? ""
        : BidiControls.escape(LogSafeText.truncateAndEscape(name, MAX_NAME_CHARS));
  }

  static String formatNumber(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /** A number with its noun: {@code 1 message}, {@code 1,200 messages}. */
  static String formatCount(long number, String noun) {
    return formatNumber(number) + " " + noun + (number == 1 ? "" : "s");
  }

  /** Returns the values with which the template {@code time} shows an instant. */
  static Map<String, Object> timeModel(Instant at) {
    Duration ago = Duration.between(at, Instant.now());
    String span = Spans.shown(ago.abs());
    return PageView.model(
        "instant",
        at.truncatedTo(ChronoUnit.SECONDS),
        "relative",
        ago.isNegative() ? "in " + span : span + " ago");
  }

  /** Adds the date and time in a zone, written so that the search's form accepts them. */
  static Map<String, Object> timeModel(Instant at, ZoneId zone) {
    Map<String, Object> model = timeModel(at);
    model.put("absolute", DATE_AND_TIME.format(at.atZone(zone)));
    return model;
  }

  /** Masks and escapes a readable text whose length is bounded already. */
  String formatText(String text) {
    return BidiControls.escape(secretMasker.apply(text));
  }

  /** Formats a reason or an error as one line of limited length, without secrets. */
  String formatLine(@Nullable String text) {
    return text == null
        ? ""
        : BidiControls.escape(
            LogSafeText.truncateAndEscape(secretMasker.apply(text), MAX_TEXT_CHARS));
  }

  /** Masks, shortens and escapes a text that may have several lines, such as a stack trace. */
  String formatMultiline(String text) {
    String masked = secretMasker.apply(text);
    String cut =
        masked.length() > MAX_MULTILINE_CHARS
            ? masked.substring(0, MAX_MULTILINE_CHARS) + "…"
            : masked;
    return cut.replace("\t", "  ")
        .lines()
        .map(LogSafeText::escape)
        .map(BidiControls::escape)
        .collect(Collectors.joining("\n"));
  }

  List<String> formatEachLine(List<String> texts) {
    return texts.stream().map(this::formatLine).toList();
  }

  String formatFailure(Throwable failure) {
    return formatLine(Objects.requireNonNullElse(failure.getMessage(), failure.toString()));
  }

  /** Formats the address of a broker or store without its credentials and settings. */
  String formatAddress(String address) {
    return formatLine(
        secretMasker.apply(address).replaceFirst("//.*@", "//").replaceFirst("[?;].*", ""));
  }

  /** Returns the values that show a body, split at the match of a search if it has an excerpt. */
  Map<String, Object> markedBodyModel(BodyText body, @Nullable BodyExcerpt excerpt) {
    String text = excerpt == null ? body.shown() : excerpt.text();
    String masked = secretMasker.apply(text);
    Map<String, Object> model =
        PageView.model(
            "bodyKind",
            excerpt == null ? body.description() : excerpt.description(),
            "before",
            BidiControls.escape(masked));
    // Masking moves the match, and the parts of a split secret would not be masked.
    if (excerpt != null && masked.equals(text) && excerpt.match().end() > excerpt.match().start()) {
      model.putAll(
          PageView.model(
              "before", BidiControls.escape(text.substring(0, excerpt.match().start())),
              "match",
                  BidiControls.escape(
                      text.substring(excerpt.match().start(), excerpt.match().end())),
              "after", BidiControls.escape(text.substring(excerpt.match().end()))));
    }
    return model;
  }

  /** Returns the values with which the template {@code message} shows headers and a body. */
  Map<String, Object> messageModel(Map<String, String> headers, byte[] fullBody) {
    BodyText body = BodyText.of(fullBody, MAX_BODY_BYTES);
    String text = formatText(body.shown());
    // A body is editable only if it is shown unchanged. Otherwise the form would save masked
    // secrets, escapes, a shortened text or changed line ends as the new body.
    boolean editable =
        body.isText() && !body.isCut() && text.equals(body.shown()) && !text.contains("\r");
    return PageView.model(
        "headers",
        new TreeMap<>(headers)
            .entrySet().stream()
                .limit(MAX_HEADERS)
                .map(one ->
                    PageView.model(
                        "name",
                        formatLine(one.getKey()),
                        "value",
                        formatMultiline(CredentialHeaders.shownValue(one))))
                .toList(),
        "headerCount",
        headers.isEmpty()
            ? null
            : (headers.size() > MAX_HEADERS ? MAX_HEADERS + " of " : "")
                + formatCount(headers.size(), "header"),
        "body",
        text,
        "laidOut",
        body.isCut() ? text : layOut(fullBody).orElse(text),
        "bodyKind",
        body.description(),
        "editable",
        editable);
  }

  private Optional<String> layOut(byte[] body) {
    return BodyExcerpt.of(body, null, body.length).map(excerpt -> formatText(excerpt.text()));
  }
}
