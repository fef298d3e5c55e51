// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import static io.bowline.consumer.ConsumerFixture.awaitAccepted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.ChainState;
import io.bowline.gap.Dismissal;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.Cause;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.message.LaneNumber;
import io.bowline.message.Stamp;
import io.bowline.message.engine.StampCodec;
import io.bowline.report.GapReport;
import io.bowline.report.InMemorySentLog;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.Loss;
import io.bowline.transport.ScriptedSubscription;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How losses that the broker reveals reach the user, and that compaction is none. */
class ConsumerLossesTest {
  private static final Loss TRUNCATED = new Loss(0, Cause.TRUNCATION, 70, 50, "The log was cut");

  private final ConsumerFixture fixture = new ConsumerFixture();
  private final GapStore store = new InMemoryGapStore();
  private final List<Gap> reported = new CopyOnWriteArrayList<>();

  ConsumerLossesTest() {
    Numbers.know(store);
    fixture.broker.lateness(Duration.ofMillis(20));
    fixture.builder.onGap(reported::add);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static void miss(ScriptedSubscription member, Loss loss) {
    member.inPoll(() -> member.listener().missed(loss)).join();
  }

  private static List<String> shown(List<Gap> gaps) {
    return gaps.stream().map(gap -> gap.cause() + " " + gap.from() + "-" + gap.to()).toList();
  }

  private void awaitReported(String... gaps) {
    Await.until(List.of(gaps) + " are reported", () -> reported.size() >= gaps.length);
    assertEquals(List.of(gaps), shown(reported));
  }

  /** All calls of the listener have been made when it is closed. */
  private void assertReportedInAll(String... gaps) {
    fixture.consumer().close();
    assertEquals(List.of(gaps), shown(reported));
  }

  @Test
  void aLossAtTheBrokerReachesListenerListMetricsAndReport() throws InterruptedException {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    Instant start = Instant.now().minusSeconds(3_600);
    try (ReliableConsumer consumer =
        new ConsumerBuilder(
                fixture.broker.connected().telemetry(Telemetry.NONE.meters(meters)),
                "orders",
                "billing")
            .onGap(reported::add)
            .gapStore(store)
            .start(_ -> {})) {
      miss(fixture.broker.nextSubscription(), TRUNCATED);
      awaitReported("TRUNCATION 1-50");
      assertEquals(List.of("TRUNCATION 1-50"), shown(consumer.gaps()));
      assertEquals(50, meters.get("bowline.consumer.gaps.open").gauge().value());
      assertEquals(
          50, meters.get("bowline.consumer.gaps").tag("change", "found").counter().count());
    }
    GapReport.Scope scope =
        new GapReport.Scope("orders", "billing", start, start.plusSeconds(7_200));
    GapReport report = GapReport.make(scope, new InMemorySentLog(), store);
    assertTrue(report.hasMissing());
    assertTrue(
        report.text().contains("lost by broker:truncation in lane 0: up to 50 messages"),
        report.text());
  }

  @Test
  void aLossIsReportedOnceAndAgainIfItGrows() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    miss(member, TRUNCATED);
    miss(member, TRUNCATED);
    awaitReported("TRUNCATION 1-50");
    miss(member, new Loss(0, Cause.TRUNCATION, 70, 60, "More was cut"));
    assertEquals(List.of("TRUNCATION 1-60"), shown(fixture.consumer().gaps()));
    assertReportedInAll("TRUNCATION 1-50", "TRUNCATION 1-60");
  }

  @Test
  void aLossOfUnknownSizeStaysOpenWithoutItsLaneUntilItIsDismissed() throws InterruptedException {
    ScriptedSubscription member = fixture.start();
    Loss deleted = new Loss(1, Cause.DELETION, 7, 0, "The queue was deleted");
    miss(member, deleted);
    member.inPoll(() -> member.listener().lost(Set.of(0, 1))).join();
    Gap gap = fixture.consumer().gaps().getFirst();
    assertEquals(Dismissal.DISMISSED, fixture.consumer().dismiss(gap, "sent again").join());
    assertEquals(Dismissal.NOT_OPEN, fixture.consumer().dismiss(gap, "sent again").join());
    miss(member, deleted);
    assertEquals(List.of(), fixture.consumer().gaps());
    assertReportedInAll("DELETION 0-0");
  }

  @Test
  void withAStoreTheNextMemberListsALossWithoutReportingItAgain() throws InterruptedException {
    fixture.builder.gapStore(store);
    miss(fixture.start(), TRUNCATED);
    fixture.consumer().close();
    ScriptedSubscription next = fixture.start();
    Await.until("it is listed", () -> !fixture.consumer().gaps().isEmpty());
    miss(next, TRUNCATED);
    Gap gap = fixture.consumer().gaps().getFirst();
    assertEquals(Dismissal.DISMISSED, fixture.consumer().dismiss(gap, "sent again").join());
    assertEquals(List.of(), store.losses("orders", "billing"));
    assertReportedInAll("TRUNCATION 1-50");
  }

  @Test
  void savingALossTakesNoLaneFromItsOwner() throws InterruptedException {
    fixture.builder.gapStore(store);
    ScriptedSubscription member = fixture.start();
    member.inPoll(() -> member.listener().revoking(Set.of(0))).join();
    GapStore.Claim owner = store.claim(new GapStore.GroupLane("orders", "billing", 0));
    miss(member, TRUNCATED);
    assertEquals(List.of("TRUNCATION 1-50"), shown(store.losses("orders", "billing")));
    assertTrue(store.save(owner, List.of()));
  }

  @Test
  void aLossIsReportedWhileTheStoreFailsAndSavedLater() throws InterruptedException {
    AtomicBoolean away = new AtomicBoolean(true);
    fixture.builder.gapStore(
        new GapStore() {
          @Override
          public Claim claim(GroupLane lane) {
            if (away.get() && !lane.group().equals("billing")) {
              throw new IllegalStateException("away");
            }
            return store.claim(lane);
          }

          @Override
          public boolean save(Claim claim, List<ChainState> changed) {
            return store.save(claim, changed);
          }

          @Override
          public Map<Integer, List<ChainState>> read(String topic, String group) {
            return store.read(topic, group);
          }
        });
    ScriptedSubscription member = fixture.start();
    miss(member, TRUNCATED);
    awaitReported("TRUNCATION 1-50");
    assertEquals(List.of("TRUNCATION 1-50"), shown(fixture.consumer().gaps()));
    away.set(false);
    fixture.consumer().close();
    assertEquals(List.of("TRUNCATION 1-50"), shown(store.losses("orders", "billing")));
  }

  @Test
  void aLossAtTheCloseReachesTheListenerThoughAllHandlersHang() throws InterruptedException {
    fixture.builder.concurrency(1);
    ScriptedSubscription member = fixture.startWithOneBehind();
    member.whileClosing(
        () -> member.listener().missed(new Loss(0, Cause.DELIVERY_LIMIT, 1, 2, "Too often")));
    fixture.consumer().close(Duration.ZERO);
    assertEquals(List.of("DELIVERY_LIMIT 1-2"), shown(reported));
  }

  @Test
  void aLossThatNumbersShowWholeIsReportedOnlyByThem() throws InterruptedException {
    fixture.builder.gapStore(store);
    ScriptedSubscription member = fixture.start();
    Numbers.deliver(member, 1, 2, 3);
    awaitAccepted(member, "1", "2", "3");
    miss(member, new Loss(0, Cause.RETENTION, 3, 2, "Expired"));
    Numbers.deliver(member, 6);
    awaitReported("UNKNOWN 4-5");
    assertEquals(List.of(), store.losses("orders", "billing"));
    assertReportedInAll("UNKNOWN 4-5");
  }

  @Test
  void aLossThatNumbersShowInPartIsReportedToo() throws InterruptedException {
    fixture.builder.gapStore(store);
    ScriptedSubscription member = fixture.start();
    Numbers.deliver(member, 1, 2, 3);
    awaitAccepted(member, "1", "2", "3");
    miss(member, new Loss(0, Cause.RETENTION, 3, 9, "Expired"));
    Numbers.deliver(member, 6);
    Await.until("both are reported", () -> reported.size() == 2);
    assertEquals(Set.of("UNKNOWN 4-5", "RETENTION 1-9"), Set.copyOf(shown(reported)));
  }

  @Test
  void aLossThatAwaitsItsNumbersIsReportedWhenTheConsumerCloses() throws InterruptedException {
    miss(fixture.start(), new Loss(0, Cause.RETENTION, 3, 2, "Expired"));
    assertReportedInAll("RETENTION 1-2");
  }

  @Test
  void withAStoreALossInTheFirstBurstOfTheFirstProducerIsReported() throws InterruptedException {
    fixture.builder.gapStore(new InMemoryGapStore());
    ScriptedSubscription member = fixture.start();
    for (long number : new long[] {1, 2, 5, 6}) {
      // Only the last one was sent after any of them was confirmed.
      long open = number == 6 ? 0 : number - 1;
      LaneNumber lane =
          new LaneNumber(0, number, open, List.of(), number == 6 ? 0 : 1, LaneNumber.NOT_KNOWN);
      Stamp stamp = new Stamp("id-" + number, "shop", 1, null, lane, Stamp.NO_DIGEST);
      member.deliver(0, "k", "" + number, Map.of(StampCodec.HEADER, StampCodec.write(stamp)));
    }
    awaitReported("UNKNOWN 3-4");
  }

  @Test
  void aCompactedTopicCausesNoAlarmAndLossesShowAgainOnceItIsNot() throws InterruptedException {
    fixture.builder.gapStore(store);
    ScriptedSubscription member = fixture.start();
    member.compacts(true);
    int holes = 3_000; // more than a chain keeps of missing or void ranges
    Numbers.deliver(member, LongStream.rangeClosed(0, holes).map(at -> 1 + 2 * at).toArray());
    Await.until("all are acknowledged", () -> member.accepted().size() == holes + 1);
    assertFalse(Numbers.kept(store).missing().stream().anyMatch(ChainState.Absent::told));
    member.compacts(false);
    Numbers.deliver(member, 2L * holes + 3);
    awaitReported("UNKNOWN 6002-6002");
    assertReportedInAll("UNKNOWN 6002-6002");
  }
}
