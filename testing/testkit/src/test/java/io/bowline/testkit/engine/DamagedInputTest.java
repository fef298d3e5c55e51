// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static io.bowline.testkit.engine.InputFuzzer.tryParse;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.ChainStateCodec;
import io.bowline.gap.Gap;
import io.bowline.gap.engine.GapDetector;
import io.bowline.gap.engine.GapEvent;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.message.engine.DeadLetterHeaderReader;
import io.bowline.message.engine.StampCodec;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Fence;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The parsers of core refuse an input as they declare, or return what can be used and saved. */
@ExtendWith(Seed.class)
class DamagedInputTest {
  private final InputFuzzer mutations = new InputFuzzer(Seed.value(), 5_000);

  private static Received received(Map<String, String> headers) {
    return Received.of(new Received.Origin("orders", 0, "1", "id"), "k", headers, new byte[1]);
  }

  @Test
  void anAcceptedStampIsWrittenAndReadUnchanged() {
    mutations.checkTextVariants(
        "1;i=01%208f;s=shop;e=19aa;k=17;w=2-3;l=3;n=409;u=2;x=4-5,7-9;o=1;p=18;d=3632",
        text -> {
          Received message = received(Map.of(StampCodec.HEADER, text));
          assertFalse(message.id().isEmpty() || message.toString().isEmpty());
          assertEquals("dead", Message.copyOf(message, "dead").topic());
          assertEquals(
              message.stamp(), message.stamp().map(StampCodec::write).flatMap(StampCodec::read));
        });
  }

  @Test
  void anAcceptedWatermarkIsWrittenAndReadUnchanged() {
    LaneNumber number = new LaneNumber(3, 409, 2, List.of(new Range(4, 5)), 1, 24);
    mutations.checkTextVariants(
        new Watermark("shop", 25, number, 1_700_000_000_000L, 5_000, true).text(),
        text ->
            assertEquals(
                Watermark.read(text),
                Watermark.read(text).map(Watermark::text).flatMap(Watermark::read)));
  }

  @Test
  void anAcceptedFenceNamesALowerLane() {
    mutations.checkTextVariants(
        "2;fence=8;l=3;at=409",
        text ->
            Fence.read(text, 11)
                .ifPresent(fence -> assertTrue(fence.parent() < 11 && fence.position() >= 0)));
  }

  @Test
  void theHeadersOfADeadLetterGiveValuesThatCanBeCountedOnAndStored() {
    mutations.checkTextVariants(
        "2026-12-29T15:12:32.847Z",
        text ->
            DeadLetterHeaderReader.deadLetteredAt(received(Map.of(DeadLetterHeaders.AT, text)))
                .ifPresent(at ->
                    assertEquals(
                        at.getEpochSecond(),
                        Instant.ofEpochMilli(at.toEpochMilli())
                            .atOffset(ZoneOffset.UTC)
                            .toEpochSecond())));
    mutations.checkTextVariants(
        "1",
        text ->
            assertTrue(
                DeadLetterHeaderReader.replayCount(
                        received(Map.of(DeadLetterHeaders.REPLAYS, text)))
                    >= 0));
  }

  @Test
  void anAcceptedAddressHasHostsOrSaysWhyNot() {
    mutations.checkTextVariants(
        "rabbitmq://anna:s%40t@a.example:5672,[::1]:5673/vhost?heartbeat=5&x=y",
        text ->
            tryParse(() -> BrokerAddress.parse(text), IllegalArgumentException.class)
                .ifPresent(address -> {
                  assertTrue(address.toString().startsWith(address.scheme()));
                  tryParse(() -> address.hosts(1), IllegalArgumentException.class)
                      .ifPresent(hosts -> assertFalse(hosts.contains("")));
                }));
  }

  @Test
  void anAcceptedPlacementIsWrittenAndReadUnchanged() {
    mutations.checkTextVariants(
        "1;group=billing;topic=orders;state=SETTLED;lanes=8;letters=orders.dead;system=kafka;host=k%3A9092;namespace=;name=c1;id=c1",
        text ->
            tryParse(
                    () -> TopicBrokerPlacementCodec.read(text.getBytes(UTF_8)),
                    IllegalStateException.class,
                    IllegalArgumentException.class)
                .ifPresent(read ->
                    assertEquals(
                        read,
                        TopicBrokerPlacementCodec.read(TopicBrokerPlacementCodec.write(read)))));
  }

  @Test
  void anAcceptedEnvelopeIsWrittenAndReadUnchanged() {
    byte[] valid =
        HexFormat.of()
            .parseHex(
                "01010000000174000000030100000001390100000005742f332f39010000000231370100000002c3"
                    + "bc000000010100000001680100000001760200000001ff0000000401000000016802000000010001"
                    + "000000016801000000017601000000016e0001000000016303000000010500000000010100000003"
                    + "746167010000000178");
    mutations.checkByteVariants(
        valid,
        bytes ->
            tryParse(() -> rewritten(bytes), IllegalArgumentException.class)
                .ifPresent(once -> assertArrayEquals(once, rewritten(once))));
  }

  private static byte[] rewritten(byte[] envelope) {
    return RetryEnvelopeCodec.encode(
        RetryEnvelopeCodec.decode(envelope, new byte[0], value -> value), value -> (byte[]) value);
  }

  @Test
  void anAcceptedChainStateCanBeRestoredAndSavedAgain() {
    Absent absent = new Absent(40, 49, 1_000, true, true, List.of(new Gap.KeyNumbers("k", 5, 9)));
    ChainState valid =
        new ChainState(
            "s",
            1,
            new Extent(3, 30, true),
            List.of(6L),
            List.of(new Range(4, 4)),
            List.of(new Range(20, 29)),
            List.of(absent),
            new Counts(List.of(new Range(17, 18)), 9));
    mutations.checkInputs(
        () -> withExtremes(valid),
        state ->
            tryParse(
                    () -> ChainStateCodec.read(ChainStateCodec.write(state)),
                    IllegalArgumentException.class)
                .ifPresent(DamagedInputTest::restoreAndContinue));
    mutations.checkByteVariants(
        ChainStateCodec.write(valid),
        bytes ->
            tryParse(() -> ChainStateCodec.read(bytes), IllegalArgumentException.class)
                .ifPresent(DamagedInputTest::restoreAndContinue));
  }

  private ChainState withExtremes(ChainState state) {
    Absent absent =
        new Absent(
            anyLong(),
            anyLong(),
            anyLong(),
            mutations.chanceOfOneIn(2),
            mutations.chanceOfOneIn(2),
            List.of());
    return new ChainState(
        state.source(),
        state.epoch(),
        new Extent(anyLong(), anyLong(), true),
        List.of(anyLong()),
        state.holes(),
        state.explained(),
        List.of(absent),
        state.counts());
  }

  private long anyLong() {
    return new BigInteger(mutations.randomSmallOrExtremeNumber()).longValue();
  }

  private static void restoreAndContinue(ChainState state) {
    assertEquals(state, ChainStateCodec.read(ChainStateCodec.write(state)));
    follow(List.of(state), List.of("1;i=a;s=s;e=1;l=0;n=33", "1;i=a;s=s;e=1;l=0;n=60"));
  }

  @Test
  void anyNumbersInAnyOrderLeaveAStateThatCanBeSavedAndRestored() {
    mutations.checkInputs(
        () -> Stream.generate(this::stampOrWatermark).limit(5).toList(),
        texts -> follow(List.of(), texts));
  }

  private String stampOrWatermark() {
    StringBuilder text =
        new StringBuilder(
            "1;i=a;s=s;e=1;k="
                + mutations.randomSmallOrExtremeNumber()
                + ";l=0;n="
                + mutations.randomSmallOrExtremeNumber());
    for (String field : List.of("u", "o", "x", "w")) {
      if (mutations.chanceOfOneIn(7)) {
        text.append(';').append(field).append('=').append(mutations.randomSmallOrExtremeNumber());
        text.append("xw".contains(field) ? "-" + mutations.randomSmallOrExtremeNumber() : "");
      }
    }
    return text
        + (mutations.chanceOfOneIn(5) ? ";t=5;a=" + mutations.randomSmallOrExtremeNumber() : "");
  }

  /** Processes the messages, with a restart from the saved state after every second one. */
  private static void follow(List<ChainState> saved, List<String> texts) {
    GapDetector detector = new GapDetector("orders", "billing", Duration.ZERO);
    detector.restoreLane(0, saved, 0);
    for (int now = 0; now < texts.size(); now++) {
      Optional<Watermark> mark = Watermark.read(texts.get(now));
      if (mark.isPresent()) {
        detector.onWatermarkArrived(0, mark.get(), false, now);
      } else {
        Received message = received(Map.of(StampCodec.HEADER, texts.get(now)));
        detector.onMessageArrived(0, message, false, now);
        detector.markCompleted(0, message, false);
      }
      for (GapEvent event : detector.takeGapEvents(now + 1)) {
        if (event instanceof GapEvent.GapFound found) {
          assertTrue(found.gap().from() <= found.gap().to(), event::toString);
        }
      }
      detector.openGaps().forEach(gap -> assertTrue(gap.from() <= gap.to(), gap::toString));
      List<ChainState> states = detector.takeChangedStates().getOrDefault(0, List.of());
      states.forEach(
          state -> assertEquals(state, ChainStateCodec.read(ChainStateCodec.write(state))));
      if (!states.isEmpty() && now % 2 == 1) {
        detector.forgetLanes(Set.of(0));
        detector.restoreLane(0, states, now);
      }
    }
  }
}
