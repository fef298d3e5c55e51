// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Watermark;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RelayWatermarkTest {
  /** Format 12, as in wire-format.md. */
  private static final String GOLDEN =
      "3;t=orders;a=6889411000;r=shop,19aa3c5e8d01f2,0:9-40,3@24:1-6:8-8;r=a%3Bb,ff,1:1-1";

  private static final long EPOCH = 0x19aa3c5e8d01f2L;
  private static final long READ_AT = 6_889_411_000L;

  private static final RelayWatermark WATERMARK =
      new RelayWatermark(
          "orders",
          List.of(
              new ConfirmedNumbers("shop", EPOCH, 0, List.of(new Range(9, 40)), 0, READ_AT),
              new ConfirmedNumbers(
                  "shop",
                  EPOCH,
                  3,
                  List.of(new Range(1, 6), new Range(8, 8)),
                  ConfirmedNumbers.startOfRun(EPOCH) + 24,
                  READ_AT),
              new ConfirmedNumbers("a;b", 0xff, 1, List.of(new Range(1, 1)), 0, READ_AT)));

  @Test
  void theGoldenTextIsWrittenAndRead() {
    assertEquals(List.of(GOLDEN), WATERMARK.toHeaders());
    assertEquals(Optional.of(WATERMARK), RelayWatermark.read(GOLDEN + ";later=field"));
  }

  @Test
  void itIsNotTakenForTheWatermarkOfAProducer() {
    assertEquals(Optional.empty(), Watermark.read(GOLDEN));
  }

  @Test
  void thousandsOfChainsAreSplitIntoRecordsThatEachBrokerTakes() {
    List<ConfirmedNumbers> chains =
        IntStream.range(0, 5_000)
            .mapToObj(n -> new ConfirmedNumbers("shop", n / 8, n % 8, List.of(new Range(100, 131))))
            .toList();
    List<String> headers = new RelayWatermark("orders", chains).toHeaders();

    assertTrue(headers.stream().allMatch(header -> header.length() < 30_000));
    assertEquals(
        chains,
        headers.stream()
            .flatMap(header -> RelayWatermark.read(header).orElseThrow().chains().stream())
            .toList());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "3",
        "4;t=a;r=s,1,0:1-1",
        "3;r=s,1,0:1-1",
        "3;t=a;r=s",
        "3;t=a;r=s,1,0",
        "3;t=a;r=,1,0:1-1",
        "3;t=a;r=s,-1,0:1-1",
        "3;t=a;r=s,1,1024:1-1",
        "3;t=a;r=s,1,0:2-1",
        "3;t=a;r=s,1,0:1",
        "3;t=a;r=s,1,0@:1-1",
        "3;t=a;a=soon;r=s,1,0:1-1",
        "3;t=%;r=s,1,0:1-1",
        "3;t=a;r=s,1,0:1-9223372036854775807"
      })
  void anyOtherTextIsNoWatermark(String header) {
    assertEquals(Optional.empty(), RelayWatermark.read(header));
  }
}
