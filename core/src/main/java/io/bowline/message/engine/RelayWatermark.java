// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.PercentEncoder;
import io.bowline.message.LaneNumber.Range;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a relay publishes beside a topic: version 3 of the header {@code bowline-watermark}, as
 * {@code docs/internals/wire-format.md} describes it.
 */
public record RelayWatermark(String topic, List<ConfirmedNumbers> chains) {
  private static final String VERSION = "3";

  /** The length at which a further record is begun. RocketMQ allows 32 KB for all headers. */
  private static final int MAX_TEXT_LENGTH = 24_000;

  /** The header of each record. There is one, unless the chains are some thousands. */
  public List<String> toHeaders() {
    List<String> headers = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    String lastRun = "";
    for (ConfirmedNumbers chain : chains) {
      if (text.isEmpty()) {
        text.append(VERSION + ";t=").append(PercentEncoder.encode(topic));
        lastRun = "";
      }
      String run =
          ";r=" + PercentEncoder.encode(chain.source()) + "," + Long.toHexString(chain.epoch());
      text.append(run.equals(lastRun) ? "" : run).append(',').append(chain.lane());
      chain
          .ranges()
          .forEach(one -> text.append(':').append(one.from()).append('-').append(one.to()));
      lastRun = run;
      if (text.length() > MAX_TEXT_LENGTH) {
        headers.add(text.toString());
        text.setLength(0);
      }
    }
    if (!text.isEmpty()) {
      headers.add(text.toString());
    }
    return headers;
  }

  /** Reads a header; empty if it is no watermark of a relay. */
  public static Optional<RelayWatermark> read(String header) {
    String[] fields = header.split(";", -1);
    if (!fields[0].equals(VERSION) || header.length() > 2 * MAX_TEXT_LENGTH) {
      return Optional.empty();
    }
    String topic = "";
    List<ConfirmedNumbers> chains = new ArrayList<>();
    try {
      for (String field : fields) {
        if (field.startsWith("t=")) {
          topic = URLDecoder.decode(field.substring(2), UTF_8);
        } else if (field.startsWith("r=")) {
          chains.addAll(readRun(field.substring(2).split(",", -1)));
        }
      }
    } catch (IllegalArgumentException malformed) {
      return Optional.empty();
    }
    return topic.isEmpty() || chains.isEmpty()
        ? Optional.empty()
        : Optional.of(new RelayWatermark(topic, List.copyOf(chains)));
  }

  private static List<ConfirmedNumbers> readRun(String[] parts) {
    return Stream.of(parts)
        .skip(2)
        .map(lane -> lane.split(":", -1))
        .map(lane ->
            new ConfirmedNumbers(
                URLDecoder.decode(parts[0], UTF_8),
                Long.parseLong(parts[1], 16),
                Integer.parseInt(lane[0]),
                Stream.of(lane).skip(1).map(RelayWatermark::readRange).toList()))
        .toList();
  }

  private static Range readRange(String text) {
    int dash = text.indexOf('-');
    return new Range(
        Long.parseLong(text.substring(0, Math.max(0, dash))),
        Long.parseLong(text.substring(dash + 1)));
  }
}
