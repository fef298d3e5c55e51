// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.gap.WatermarkLog;
import io.bowline.consumer.engine.handling.HandlerThreads;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.held.ArrivalListener;
import io.bowline.consumer.engine.held.EarlierDeliveries;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.engine.OncePerMinute;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.report.SentLog;
import io.bowline.transport.Delivery;
import io.bowline.transport.Fence;
import io.bowline.transport.Subscription;
import io.bowline.transport.engine.Capabilities;
import io.bowline.transport.engine.Seals;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The first stage of a message: checks its number, counts it as held, and passes it to the
 * handlers. What no handler should see is finished here. Confined to the polling thread.
 */
final class Arrival {
  private static final Logger log = LoggerFactory.getLogger(Arrival.class);

  private final ConsumerSettings settings;
  private final Subscription subscription;
  private final PollWait pollWait;
  private final HeldMessages held;
  private final GapTracker gaps;
  private final MisplacedMessages misplaced;
  private final EarlierDeliveries earlier;
  private final ConsumerMeters meters;
  private final KeyQueueRunner worker;
  private final List<ArrivalListener> listeners;
  private final @Nullable WatermarkLog sent;
  private final InFlightMessage.Source source;
  private final boolean filters;
  private final OncePerMinute warnings = new OncePerMinute();

  /** The deliveries of the poll that is being dispatched, or whose dispatch has failed. */
  private List<Delivery> unfinished = List.of();

  Arrival(
      ConsumerSettings settings,
      EarlierDeliveries earlier,
      ConsumerMeters meters,
      KeyQueueRunner worker,
      List<ArrivalListener> listeners,
      HandlerThreads threads,
      Subscribed subscribed,
      MisplacedMessages misplaced,
      PollWait pollWait,
      InFlightMessage.Source source) {
    this.settings = settings;
    this.subscription = subscribed.subscription();
    this.held = subscribed.held();
    this.gaps = subscribed.gaps();
    this.misplaced = misplaced;
    this.pollWait = pollWait;
    this.earlier = earlier;
    this.meters = meters;
    this.worker = worker;
    this.listeners = listeners;
    SentLog sentLog = settings.sentLog();
    this.sent = sentLog == null ? null : new WatermarkLog(sentLog, threads::execute);
    this.source = source;
    this.filters = !settings.subscription().tags().passesAll();
  }

  void take(List<Delivery> deliveries) {
    if (!deliveries.isEmpty()) {
      pollWait.delivered();
      unfinished = deliveries;
      pass(deliveries);
      unfinished = List.of();
    }
  }

  /** The deliveries of a poll that are perhaps not all among the held messages. */
  List<Delivery> unfinished() {
    return unfinished;
  }

  private void pass(List<Delivery> deliveries) {
    List<InFlightMessage> messages = new ArrayList<>(deliveries.size());
    gaps.arriving();
    for (Delivery delivery : deliveries) {
      Received message = delivery.asReceived();
      if (Watermark.is(message)) {
        controlRecord(delivery, message, deliveries);
        continue;
      }
      // The number of an unwanted message counts too, so that no gap is reported.
      gaps.arrived(delivery, message, deliveries); // must run before the message is held
      InFlightMessage inFlight = arrived(delivery, message);
      if (ReplayRestriction.excludes(settings.group(), message)) {
        log.debug("{} was replayed for another group than {}", message, settings.group());
        inFlight.finish(Ending.HANDLED);
      } else if (filters && !settings.wants(message)) {
        inFlight.finish(Ending.FILTERED);
      } else {
        messages.add(inFlight);
      }
    }
    for (ArrivalListener listener : listeners) {
      listener.arrived(
          messages,
          !subscription.holdsLanesAlone(),
          Capabilities.lanePausing(subscription).laneCount());
    }
    worker.add(messages, held.messages());
  }

  /** Handles a watermark, a seal or a fence. */
  private void controlRecord(Delivery delivery, Received message, List<Delivery> batch) {
    String value = message.headers().getOrDefault(Watermark.HEADER, "");
    Watermark mark = Watermark.read(value).orElse(null);
    if (mark != null) {
      gaps.arrived(delivery, mark, batch);
      if (sent != null) {
        sent.arrived(settings.topic(), mark);
      }
    } else if (Seals.isSealOrFence(value)) {
      Seals.finalLanes(value).ifPresent(count -> misplaced.sealed(delivery.lane(), count));
      LaneMessages lane = held.lane(delivery.lane());
      if (Fence.read(value, delivery.lane()).isEmpty()) {
        lane.sealed();
      } else {
        listeners.forEach(
            listener ->
                listener.passedFence(lane, Capabilities.lanePausing(subscription).laneCount()));
      }
    } else if (warnings.allows("mark")) {
      log.warn(
          "{} is a watermark that cannot be read, probably of a newer version: it is skipped."
              + " Logged at most once a minute",
          message);
    }
    InFlightMessage inFlight =
        new InFlightMessage(delivery, held.lane(delivery.lane()), message, source);

    held.arrived(inFlight);
    inFlight.finish(Ending.CONTROL_RECORD);
  }

  private InFlightMessage arrived(Delivery delivery, Received message) {

    InFlightMessage inFlight =
        new InFlightMessage(delivery, held.lane(delivery.lane()), message, source);
    misplaced.arrived(delivery, message, subscription);
    inFlight.attempts.deliveredUnseen(earlier.takeUnseen(delivery));
    held.arrived(inFlight);
    if (meters.on()) {
      inFlight.arrived = System.nanoTime();
      meters.arrived(delivery.attempt());
    }
    return inFlight;
  }
}
