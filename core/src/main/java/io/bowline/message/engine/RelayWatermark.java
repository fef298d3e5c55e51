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
    long lastReadAt = 0;
    for (ConfirmedNumbers chain : chains) {
      if (text.isEmpty()) {
        text.append(VERSION + ";t=").append(PercentEncoder.encode(topic));
        lastRun = "";
        lastReadAt = 0;
      }
      if (chain.readAt() != lastReadAt) {
        text.append(";a=").append(chain.readAt());
        lastRun = "";
        lastReadAt = chain.readAt();
      }
      String run =
          ";r=" + PercentEncoder.encode(chain.source()) + "," + Long.toHexString(chain.epoch());
      text.append(run.equals(lastRun) ? "" : run).append(',').append(chain.lane());
      long delay = chain.beganAt() - ConfirmedNumbers.startOfRun(chain.epoch());
      text.append(delay == 0 ? "" : "@" + delay);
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
    long readAt = 0;
    List<ConfirmedNumbers> chains = new ArrayList<>();
    try {
      for (String field : fields) {
        if (field.startsWith("t=")) {
          topic = URLDecoder.decode(field.substring(2), UTF_8);
        } else if (field.startsWith("a=")) {
          readAt = Long.parseLong(field.substring(2));
        } else if (field.startsWith("r=")) {
          String[] run = field.substring(2).split(",", -1);
          for (int i = 2; i < run.length; i++) {
            chains.add(readLane(run[0], Long.parseLong(run[1], 16), run[i], readAt));
          }
        }
      }
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
    return topic.isEmpty() || chains.isEmpty()
        ? Optional.empty()
        : Optional.of(new RelayWatermark(topic, List.copyOf(chains)));
  }

  private static ConfirmedNumbers readLane(String source, long epoch, String text, long readAt) {
    String[] parts = text.split(":", -1);
    String[] lane = parts[0].split("@", 2);
    return new ConfirmedNumbers(
        URLDecoder.decode(source, UTF_8),
        epoch,
        Integer.parseInt(lane[0]),
        Stream.of(parts).skip(1).map(RelayWatermark::readRange).toList(),
        ConfirmedNumbers.startOfRun(epoch) + (lane.length > 1 ? Long.parseLong(lane[1]) : 0),
        readAt);
  }

  private static Range readRange(String text) {
    int dash = text.indexOf('-');
    return new Range(
        Long.parseLong(text.substring(0, Math.max(0, dash))),
        Long.parseLong(text.substring(dash + 1)));
  }
}
