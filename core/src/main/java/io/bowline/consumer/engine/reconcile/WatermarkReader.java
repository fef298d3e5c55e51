// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.reconcile;

import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.engine.WatermarkLedger;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.message.engine.RelayWatermark;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import io.bowline.transport.engine.WatermarkTopics;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the watermarks that wait for a group from the broker to its gap store. It joins a group of
 * its own only while there are any, so a consumer has no further standing connection.
 */
final class WatermarkReader {
  private static final Logger log = LoggerFactory.getLogger(WatermarkReader.class);

  /** The longest wait for a first record, which includes joining the group: 15 s. */
  private static final Duration FIRST_RECORD_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);
  private static final int RECORDS_PER_POLL = 100;
  private static final int MAX_RECORDS_PER_READ = 10_000;

  private final Connected broker;
  private final String topic;
  private final SubscriptionSpec spec;
  private final WatermarkLedger ledger;
  private final BooleanSupplier isClosed;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  WatermarkReader(
      Connected broker,
      String topic,
      String group,
      WatermarkLedger ledger,
      BooleanSupplier isClosed) {
    this.broker = broker;
    this.topic = topic;
    this.spec =
        new SubscriptionSpec(
            WatermarkTopics.nameFor(topic), WatermarkTopics.nameFor(group), RECORDS_PER_POLL);
    this.ledger = ledger;
    this.isClosed = isClosed;
  }

  /**
   * @throws TransportException REFUSED without the topic, or without the right to read it
   */
  void readAndSave() {
    if (!mayHaveRecords()) {
      return;
    }
    SteadyClock clock = broker.machine().newClock();
    long deadline = clock.nanos() + FIRST_RECORD_TIMEOUT.toNanos();
    try (Subscription subscription = broker.transport().subscribe(spec, new IgnoredLanes())) {
      int read = 0;
      while (read < MAX_RECORDS_PER_READ && !isClosed.getAsBoolean()) {
        List<Delivery> records = subscription.poll(RECORDS_PER_POLL, POLL_TIMEOUT);
        if (records.isEmpty() && (read > 0 || clock.nanos() - deadline > 0)) {
          return;
        }
        List<ConfirmedNumbers> watermarks =
            records.stream().flatMap(one -> chainsOf(one).stream()).toList();
        if (!watermarks.isEmpty()) {
          ledger.saveWatermarks(watermarks, clock.millis());
        }
        records.forEach(subscription::accept);
        read += records.size();
      }
    }
  }

  private boolean mayHaveRecords() {
    try {
      return broker.transport().admin().backlog(spec.topic(), spec.group()).messages() > 0;
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      // If only the group is missing, its first member creates it.
      return broker.transport().countLanes(spec.topic()) > 0;
    }
  }

  private List<ConfirmedNumbers> chainsOf(Delivery delivery) {
    Received message = delivery.asReceived();
    Optional<RelayWatermark> watermark =
        RelayWatermark.read(message.headers().getOrDefault(Watermark.HEADER, ""))
            .filter(_ -> Watermark.is(message))
            .filter(read -> broker.transport().admin().spellings(topic).contains(read.topic()));
    if (watermark.isEmpty()) {
      throttledLog.warn(
          "{} is no watermark of topic {}, and is skipped. Only relays should send there",
          message,
          topic);
    }
    return watermark.map(RelayWatermark::chains).orElse(List.of());
  }

  /** A record that comes twice does no harm, and a relay repeats one that is lost. */
  private static final class IgnoredLanes implements LaneListener {
    @Override
    public void assigned(Set<Integer> lanes) {}

    @Override
    public void revoking(Set<Integer> lanes) {}

    @Override
    public void lost(Set<Integer> lanes) {}
  }
}
