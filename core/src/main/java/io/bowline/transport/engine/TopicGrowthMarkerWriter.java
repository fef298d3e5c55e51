// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.engine.Threads;
import io.bowline.engine.machine.Machine;
import io.bowline.message.RawMessage;
import io.bowline.message.Watermark;
import io.bowline.transport.Growable;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records that keep keys in order when a topic gets more lanes. A seal marks the end of
 * each old lane; then a fence in each new lane makes consumers wait for the seal of the lane that
 * had its keys. Leftovers of a failed attempt are harmless. Thread-safe.
 */
public final class TopicGrowthMarkerWriter {
  private static final String SEAL_PREFIX = "2;seal=";
  private static final String FENCE_PREFIX = "2;fence=";
  private static final Pattern FINAL_SEAL_PATTERN =
      Pattern.compile("2;seal=[^;]*;final=([1-9][0-9]{0,8})(;.*)?");
  private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
  private static final byte[] NO_BODY = {};

  /**
   * Gives the marker records of a growing topic a null body, since deserializers of plain clients
   * pass over a null value, but fail on an empty one.
   */
  private static final Optional<RawMessage> NULL_BODY =
      Optional.of(new RawMessage(Optional.empty(), List.of(), false, Map.of()));

  private final Growable broker;
  private final Machine machine;
  private final Clock clock;

  public TopicGrowthMarkerWriter(Growable broker, Machine machine) {
    this.broker = broker;
    this.machine = machine;
    this.clock = machine.newClock();
  }

  /**
   * Whether the value of a watermark header is that of a seal or a fence, the records that keep
   * keys in order when a topic gets more lanes.
   */
  public static boolean isSealOrFence(String watermarkHeader) {
    return watermarkHeader.startsWith(SEAL_PREFIX) || watermarkHeader.startsWith(FENCE_PREFIX);
  }

  /**
   * The topic's new number of lanes, if the header is that of a final seal, the record that marks
   * in an old lane the end of the topic's growth; otherwise empty.
   */
  public static OptionalInt parseFinalLaneCount(String watermarkHeader) {
    Matcher fields = FINAL_SEAL_PATTERN.matcher(watermarkHeader);
    return fields.matches()
        ? OptionalInt.of(Integer.parseInt(fields.group(1)))
        : OptionalInt.empty();
  }

  /**
   * Writes marker records that make consumers of the new lanes wait for all messages that are now
   * in the lanes that had their keys before.
   *
   * @param earlierLaneCounts the numbers of lanes by which keys may have been sent, each a divisor
   *     of {@code lanes}
   * @throws TransportException if not all of it is confirmed in time
   */
  public void write(String topic, Set<Integer> earlierLaneCounts, int lanes, Duration timeout) {
    writeSealsAndFences(topic, earlierLaneCounts, lanes, "", timeout);
  }

  /**
   * Writes the last marker records of a topic's growth into its old and new lanes. After them no
   * producer should use the old lane of a key.
   */
  public void writeFinalSealsAndFences(String topic, Growth growth, Duration timeout) {
    writeSealsAndFences(
        topic, Set.of(growth.from()), growth.to(), ";final=" + growth.to(), timeout);
  }

  private void writeSealsAndFences(
      String topic,
      Set<Integer> earlierLaneCounts,
      int lanes,
      String sealSuffix,
      Duration timeout) {
    Instant end = clock.instant().plus(timeout);
    String id = Long.toHexString(machine.random().nextLong());
    List<Outgoing> seals = new ArrayList<>();
    for (int lane = 0; lane < Collections.max(earlierLaneCounts); lane++) {
      seals.add(newControlRecord(id + "-s" + lane, topic, lane, SEAL_PREFIX + id + sealSuffix));
    }
    Receipt[] sealed = sendAndAwaitConfirms(seals, end);
    List<Outgoing> fences = new ArrayList<>();
    for (int count : earlierLaneCounts) {
      for (int lane = count; lane < lanes; lane++) {
        String at = ";l=" + (lane % count) + ";at=" + sealed[lane % count].position();
        fences.add(
            newControlRecord(id + "-f" + fences.size(), topic, lane, FENCE_PREFIX + id + at));
      }
    }
    sendAndAwaitConfirms(fences, end);
  }

  private static Outgoing newControlRecord(String id, String topic, int lane, String value) {
    return new Outgoing(id, topic, lane, null, Map.of(Watermark.HEADER, value), NO_BODY, NULL_BODY);
  }

  private Receipt[] sendAndAwaitConfirms(List<Outgoing> records, Instant deadline) {
    List<CompletableFuture<Receipt>> sent = new ArrayList<>();
    for (Outgoing record : records) {
      if (!clock.instant().isBefore(deadline)) {
        // A client may block for a lane that it does not know.
        throw notConfirmedError(record, "no time was left for it", null);
      }
      sent.add(broker.send(record));
    }
    Receipt[] receipts = new Receipt[records.size()];
    for (int i = 0; i < receipts.length; i++) {
      receipts[i] = awaitConfirmWithRetries(records.get(i), sent.get(i), deadline);
    }
    return receipts;
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private Receipt awaitConfirmWithRetries(
      Outgoing record, CompletableFuture<Receipt> firstAttempt, Instant deadline) {
    try {
      for (CompletableFuture<Receipt> sent = firstAttempt; ; sent = broker.send(record)) {
        try {
          return machine.get(sent, Duration.between(clock.instant(), deadline));
        } catch (ExecutionException failed) {
          TransportException failure = TransportException.of(failed);
          if (failure.verdict() == Verdict.REFUSED || !clock.instant().isBefore(deadline)) {
            throw failure;
          }
          if (sent != firstAttempt) {
            Threads.pause(machine, RETRY_PAUSE);
          }
        }
      }
    } catch (TimeoutException late) {
      throw notConfirmedError(
          record, "it was not confirmed in time. Check the lane's leader", late);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw notConfirmedError(record, "the thread was interrupted", interrupted);
    }
  }

  private static TransportException notConfirmedError(
      Outgoing record, String why, @Nullable Exception cause) {
    return new TransportException(
        Verdict.UNKNOWN,
        "Writing a seal or fence to lane %d of topic %s failed: %s"
            .formatted(record.lane(), record.topic(), why),
        cause);
  }
}
