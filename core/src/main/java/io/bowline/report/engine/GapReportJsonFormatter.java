// SPDX-License-Identifier: Apache-2.0
package io.bowline.report.engine;

import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.report.GapReport;
import io.bowline.report.GapReport.Scope;
import io.bowline.report.SourceReport;
import io.bowline.report.SourceReport.Counts;
import io.bowline.report.SourceReport.Missing;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A report as JSON, on one line. Pure. */
public final class GapReportJsonFormatter {
  private GapReportJsonFormatter() {}

  public static String of(GapReport report) {
    Scope scope = report.scope();
    return fillTemplate(
        "{'topic':%s,'group':%s,'from':'%s','to':'%s','sources':%s,'unchecked':%s}",
        quoteString(scope.topic()),
        quoteString(scope.group()),
        scope.from(),
        scope.to(),
        formatArray(report.sources(), GapReportJsonFormatter::formatSource),
        formatArray(
            GapReportTextFormatter.describeUnchecked(report), GapReportJsonFormatter::quoteString));
  }

  private static String formatSource(SourceReport source) {
    Counts counts = source.counts();
    return fillTemplate(
        "{'source':%s,'sent':%d,'completed':%d,'deadLettered':%d,'duplicates':%d,'open':%d,"
            + "'unverified':%d,'missing':%d,'named':%s}",
        quoteString(source.source()),
        source.sent(),
        counts.completed(),
        counts.deadLettered(),
        counts.duplicates(),
        counts.open(),
        counts.unverified(),
        counts.missing(),
        formatArray(source.missing(), GapReportJsonFormatter::formatMissing));
  }

  private static String formatMissing(Missing missing) {
    return fillTemplate(
        "{'epoch':'%x','lane':%d,'numbers':%s,'keys':%s}",
        missing.epoch(),
        missing.lane(),
        formatArray(missing.numbers(), range -> fillTemplate("[%d,%d]", range.from(), range.to())),
        formatArray(missing.keys(), GapReportJsonFormatter::formatKey));
  }

  private static String formatKey(KeyNumbers key) {
    return fillTemplate(
        "{'key':%s,'from':%d,'to':%d}", quoteString(key.key()), key.from(), key.to());
  }

  /** Fills a template whose single quotes stand for double ones. */
  private static String fillTemplate(String template, Object... values) {
    return String.format(Locale.ROOT, template.replace('\'', '"'), values);
  }

  private static <T> String formatArray(List<T> items, Function<T, String> toJson) {
    return items.stream().map(toJson).collect(Collectors.joining(",", "[", "]"));
  }

  private static String quoteString(String value) {
    StringBuilder text = new StringBuilder("\"");
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '"' || c == '\\') {
        text.append('\\').append(c);
      } else if (c < ' ' || Character.isSurrogate(c)) {
        text.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
      } else {
        text.append(c);
      }
    }
    return text.append('"').toString();
  }
}
