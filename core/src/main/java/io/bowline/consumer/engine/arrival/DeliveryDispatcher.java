// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.arrival;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.gap.ReceivedWatermarkRecorder;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.scheduling.ArrivalListener;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.HandlerThreadPool;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.consumer.engine.settings.ConsumerSettings.ArrivalSettings;
import io.bowline.consumer.engine.settings.ReplayRestriction;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Received;
import io.bowline.message.Watermark;
import io.bowline.message.engine.RelayWatermark;
import io.bowline.report.SentLog;
import io.bowline.transport.Delivery;
import io.bowline.transport.Fence;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.engine.AcceptanceRecording;
import io.bowline.transport.engine.TopicGrowthMarkerWriter;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives polled messages: checks their sequence numbers for gaps, counts them as in memory, and
 * passes them to the handlers. Control records, filtered messages and those that were acknowledged
 * before are finished here. Confined to the polling thread.
 */
public final class DeliveryDispatcher {
  private static final Logger log = LoggerFactory.getLogger(DeliveryDispatcher.class);

  private final SubscriptionSpec spec;
  private final Subscription subscription;
  private final PollTimeoutPolicy pollTimeout;
  private final ConsumerMessageBuffer bufferedMessages;
  private final GapTracker gapTracker;
  private final WrongLaneDetector wrongLaneDetector;
  private final RedeliveryTracker earlierDeliveries;
  private final ConsumerMeters meters;
  private final MessageScheduler scheduler;
  private final List<ArrivalListener> listeners;
  private final @Nullable ReceivedWatermarkRecorder watermarkLog;
  private final InFlightMessage.DeliverySource deliverySource;
  private final @Nullable AcceptanceRecording acceptances;
  private final boolean hasTagFilter;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** The deliveries of the poll that is being dispatched, or whose dispatch has failed. */
  private List<Delivery> undispatchedDeliveries = List.of();

  /** The next stage, which takes the messages for the handler in the order of their arrival. */
  public interface MessageScheduler {
    void addArrivedMessages(List<InFlightMessage> arrived, int messagesInMemory);
  }

  public DeliveryDispatcher(
      SubscriptionSpec spec,
      ArrivalSettings settings,
      RedeliveryTracker earlierDeliveries,
      ConsumerMeters meters,
      MessageScheduler scheduler,
      List<ArrivalListener> listeners,
      HandlerThreadPool threads,
      SubscriptionState subscriptionState,
      WrongLaneDetector wrongLaneDetector,
      PollTimeoutPolicy pollTimeout,
      InFlightMessage.DeliverySource deliverySource) {
    this.spec = spec;
    this.subscription = subscriptionState.subscription();
    this.bufferedMessages = subscriptionState.bufferedMessages();
    this.gapTracker = subscriptionState.gapTracker();
    this.wrongLaneDetector = wrongLaneDetector;
    this.pollTimeout = pollTimeout;
    this.earlierDeliveries = earlierDeliveries;
    this.meters = meters;
    this.scheduler = scheduler;
    this.listeners = listeners;
    SentLog sentLog = settings.sentLog();
    this.watermarkLog =
        sentLog == null ? null : new ReceivedWatermarkRecorder(sentLog, threads::execute);
    this.deliverySource = deliverySource;
    this.acceptances = subscription.capability(AcceptanceRecording.class).orElse(null);
    if (acceptances != null) {
      acceptances.recordAcceptances();
    }
    this.hasTagFilter = !spec.tags().passesAll();
  }

  public void onDeliveriesPolled(List<Delivery> deliveries) {
    if (!deliveries.isEmpty()) {
      pollTimeout.onDeliveries();
      undispatchedDeliveries = deliveries;
      dispatchDeliveries(deliveries);
      undispatchedDeliveries = List.of();
    }
  }

  /**
   * The deliveries of a poll whose dispatch has not completed, so that some may not yet be counted
   * among the messages in memory.
   */
  public List<Delivery> undispatchedDeliveries() {
    return undispatchedDeliveries;
  }

  private void dispatchDeliveries(List<Delivery> deliveries) {
    List<InFlightMessage> messages = new ArrayList<>(deliveries.size());
    gapTracker.beginPolledBatch();
    for (Delivery delivery : deliveries) {
      Received message = delivery.asReceived();
      if (Watermark.is(message)) {
        handleControlRecord(delivery, message, deliveries);
        continue;
      }
      // The sequence number of a filtered message is tracked too, so that no gap is reported.
      // This must run before the message is held.
      gapTracker.onMessageArrived(delivery, message, deliveries);
      if (confirmEarlierAcknowledgement(delivery, message)) {
        passOver(delivery, message, ProcessingOutcome.ACKNOWLEDGED_BEFORE);
        continue;
      }
      InFlightMessage inFlight = addToBufferedMessages(delivery, message);
      if (ReplayRestriction.excludesGroup(spec.group(), message)) {
        log.debug("{} was replayed for another group than {}", message, spec.group());
        inFlight.finish(ProcessingOutcome.HANDLED);
      } else if (hasTagFilter && !passesTagFilter(message)) {
        gapTracker.onMessageFiltered(message);
        inFlight.finish(ProcessingOutcome.FILTERED);
      } else {
        messages.add(inFlight);
      }
    }
    for (ArrivalListener listener : listeners) {
      listener.onMessagesArrived(
          messages,
          !subscription.holdsLanesAlone(),
          TransportCapabilityLookup.lanePausing(subscription).laneCount());
    }
    scheduler.addArrivedMessages(messages, bufferedMessages.messageCount());
  }

  /**
   * Handles a record that is meant for the consumer and not for its handler: a watermark, or a seal
   * or fence, which keep keys in order while a topic gets more lanes.
   */
  private void handleControlRecord(Delivery delivery, Received message, List<Delivery> batch) {
    String value = message.headers().getOrDefault(Watermark.HEADER, "");
    Watermark mark = Watermark.read(value).orElse(null);
    RelayWatermark probe = mark == null ? RelayWatermark.read(value).orElse(null) : null;
    if (mark != null) {
      gapTracker.onWatermarkArrived(delivery, mark, batch);
      if (watermarkLog != null) {
        watermarkLog.onWatermarkArrived(spec.topic(), mark);
      }
    } else if (probe != null) {
      gapTracker.onProbeArrived(delivery, probe, batch);
    } else if (TopicGrowthMarkerWriter.isSealOrFence(value)) {
      TopicGrowthMarkerWriter.parseFinalLaneCount(value)
          .ifPresent(count -> wrongLaneDetector.onFinalSeal(delivery.lane(), count));
      AssignedLaneState lane = bufferedMessages.getOrCreateLane(delivery.lane());
      if (Fence.read(value, delivery.lane()).isEmpty()) {
        lane.onSealArrived();
      } else {
        listeners.forEach(listener ->
            listener.onParentLaneFinished(
                lane, TransportCapabilityLookup.lanePausing(subscription).laneCount()));
      }
    } else {
      throttledLog.warn(
          "{} is a watermark that cannot be read, probably of a newer version: it is skipped",
          message);
    }
    passOver(delivery, message, ProcessingOutcome.CONTROL_RECORD);
  }

  /** Whether a message was acknowledged before, and nothing suggests that its effect is lost. */
  private boolean confirmEarlierAcknowledgement(Delivery delivery, Received message) {
    if (acceptances == null || !acceptances.wasAcceptedBefore(delivery)) {
      return false;
    }
    if (gapTracker.mayHaveLostEffectOf(delivery.lane(), message)) {
      acceptances.forgetAcceptancesFrom(delivery);
      return false;
    }
    return true;
  }

  private void passOver(Delivery delivery, Received message, ProcessingOutcome outcome) {
    InFlightMessage inFlight =
        new InFlightMessage(
            delivery, bufferedMessages.getOrCreateLane(delivery.lane()), message, deliverySource);
    bufferedMessages.addArrived(inFlight);
    inFlight.finish(outcome);
  }

  private boolean passesTagFilter(Received message) {
    return PossibleTagMatcher.anyPasses(spec.tags(), message)
        || ReplayRestriction.isReplayOf(spec.group(), message);
  }

  private InFlightMessage addToBufferedMessages(Delivery delivery, Received message) {

    InFlightMessage inFlight =
        new InFlightMessage(
            delivery, bufferedMessages.getOrCreateLane(delivery.lane()), message, deliverySource);
    wrongLaneDetector.reportIfMisplaced(delivery, message, subscription);
    inFlight.attempts.setDeliveriesWithoutCall(
        earlierDeliveries.takeDeliveriesWithoutCall(delivery));
    bufferedMessages.addArrived(inFlight);
    if (meters.isEnabled()) {
      inFlight.arrivalNanos = System.nanoTime();
      meters.countIfRedelivered(delivery.attempt());
    }
    return inFlight;
  }
}
