// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.report;

import static io.bowline.cli.terminal.CommandOutput.fields;

import io.bowline.cli.console.BacklogChart;
import io.bowline.cli.prove.check.ProofTimeline;
import io.bowline.cli.prove.check.ProofTimeline.Sample;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleUnaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Draws a timeline as paths of SVGs of 600 by 100 units, with its outages and events. */
final class TimelineCharts {
  private static final double WIDTH = 600;
  private static final double HEIGHT = 100;

  private final ProofTimeline timeline;
  private final List<Sample> samples;
  private final List<ProofReport.Event> events;

  private record Series(String name, String style, Function<Sample, @Nullable Number> value) {}

  TimelineCharts(ProofTimeline timeline, List<ProofReport.Event> events) {
    this.timeline = timeline;
    this.samples = timeline.samples();
    this.events = events;
  }

  List<Map<String, ?>> chartModels() {
    return samples.isEmpty()
        ? List.of()
        : List.of(
            chartModel(
                "Throughput",
                "messages per second",
                false,
                new Series("confirmed", "second", Sample::confirmedPerSecond),
                new Series("handled", "first", Sample::handledPerSecond)),
            chartModel(
                "Latency",
                "milliseconds from send to effect, logarithmic",
                true,
                new Series("99th percentile", "second", Sample::p99Millis),
                new Series("median", "first", Sample::medianMillis)),
            chartModel(
                "Backlog",
                "messages",
                false,
                new Series("confirmed and not handled", "first", Sample::backlog)));
  }

  private Map<String, ?> chartModel(
      String title, String unit, boolean logarithmic, Series... allSeries) {
    double most =
        Stream.of(allSeries)
            .flatMap(series -> samples.stream().map(series.value))
            .filter(Objects::nonNull)
            .mapToDouble(Number::doubleValue)
            .reduce(10, Math::max);
    double top =
        logarithmic
            ? Math.pow(100, Math.ceil(Math.log10(most) / 2))
            : (double) BacklogChart.roundUpAxisMaximum((long) Math.ceil(most));
    DoubleUnaryOperator share =
        value -> logarithmic ? Math.log(value) / Math.log(top) : value / top;
    return fields(
        "title",
        title,
        "unit",
        unit,
        "scale",
        (logarithmic ? Stream.of(top, Math.sqrt(top), 1.0) : Stream.of(top, top / 2, 0.0))
            .map(value -> String.format(Locale.ROOT, "%,.0f", value))
            .toList(),
        "times",
        IntStream.rangeClosed(0, 4)
            .mapToObj(quarter -> ProofReport.formatElapsed(timeline.endMillis() * quarter / 4))
            .toList(),
        "bands",
        timeline.outages().stream()
            .map(outage ->
                "M"
                    + xCoordinate(outage.from())
                    + " 0H"
                    + xCoordinate(outage.to())
                    + "V100H"
                    + xCoordinate(outage.from())
                    + "Z")
            .collect(Collectors.joining()),
        "ticks",
        events.stream()
            .map(event -> "M" + xCoordinate(event.at()) + " 100v5")
            .collect(Collectors.joining()),
        "series",
        Stream.of(allSeries)
            .map(series ->
                fields("name", series.name, "style", series.style, "path", svgPath(series, share)))
            .toList());
  }

  private String svgPath(Series series, DoubleUnaryOperator toHeightFraction) {
    StringBuilder path = new StringBuilder();
    boolean open = false;
    for (Sample sample : samples) {
      Number value = series.value.apply(sample);
      if (value != null) {
        String point =
            String.format(
                Locale.ROOT,
                "%s %.1f",
                xCoordinate(sample.second() * 1000),
                HEIGHT * (1 - toHeightFraction.applyAsDouble(value.doubleValue())));
        path.append(open ? "L" + point : "M" + point + "h0");
      }
      open = value != null;
    }
    return path.toString();
  }

  private String xCoordinate(long millis) {
    return String.format(
        Locale.ROOT, "%.1f", Math.min(WIDTH, WIDTH * millis / Math.max(1, timeline.endMillis())));
  }
}
