// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settlement;

import io.bowline.consumer.engine.arrival.PollTimeoutPolicy;
import io.bowline.consumer.engine.arrival.SubscriptionState;
import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.gap.UnacknowledgedCommits;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.scheduling.ConsumerMessageBuffer;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.consumer.engine.scheduling.RedeliveryTracker;
import io.bowline.consumer.engine.scheduling.SoleOwnership;
import io.bowline.consumer.engine.settings.ConsumerSettings.SettlementSettings;
import io.bowline.engine.MemoryBudget;
import io.bowline.engine.machine.Machine;
import io.bowline.inbox.engine.CommitWatch;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.engine.CommitPostponing;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last stage of a message: acknowledges it once it is finished. With a gap store, its number is
 * saved first, because a number that is acknowledged but not saved looks like a loss to the lane's
 * next owner. Confined to the polling thread, except the methods of its interface.
 *
 * <p>To acknowledge means to pass one message to the subscription's {@code accept}. The transport
 * decides when that reaches the broker, and together with which others.
 */
public final class MessageAcknowledger implements InFlightMessage.DeliverySource {
  private static final Logger log = LoggerFactory.getLogger(MessageAcknowledger.class);

  /**
   * From this many messages in memory on, progress is saved in the gap store in the background, so
   * that polls do not wait for it.
   */
  private static final int BACKGROUND_SAVE_MIN_MESSAGES = 1_000;

  private static final Duration MAX_COMMIT_INTERVAL_WITH_INBOX = Duration.ofMillis(250);

  /** The outcomes after which a redelivery repeats nothing, if the handler is an inbox. */
  private static final Set<ProcessingOutcome> HARMLESS_TO_REDELIVER =
      EnumSet.of(ProcessingOutcome.HANDLED, ProcessingOutcome.FILTERED);

  private final SubscriptionSpec spec;
  private final Machine machine;
  private final MemoryBudget.MemoryQuota memoryShare;
  private final ConsumerMeters meters;
  private final RedeliveryTracker earlierDeliveries;
  private final SubscriptionState subscriptionState;
  private final ConsumerMessageBuffer bufferedMessages;
  private final GapTracker gapTracker;
  private final UnacknowledgedCommits unacknowledgedCommits;
  private final @Nullable CommitPostponing postponedCommits;
  private final FinishedMessageQueue finishedMessages = new FinishedMessageQueue();

  /** Whether the handler is an inbox, and the user has not said how soon to commit. */
  private final boolean mayPostponeAcknowledgements;

  /** Whether a message that waits for the gap store could do harm if it came again. */
  private boolean hasUrgentMessage;

  private long settledCount;

  /**
   * Whether a message that was not filtered out has been acknowledged since {@link
   * #getAndResetProgress}.
   */
  private boolean hasProgressed;

  private boolean isSubscriptionAbandoned;

  /** When finished messages are saved in the gap store, and so acknowledged. */
  private enum GapSaveMode {
    /** The polling thread saves the progress in the gap store at once, and waits for the store. */
    NOW,
    /**
     * Another thread saves the progress in the gap store while polls go on, and a later call
     * acknowledges the messages.
     */
    IN_BACKGROUND,
    /**
     * Nothing is saved in the gap store yet, because the last save was recent and more messages can
     * share the next.
     */
    LATER
  }

  public MessageAcknowledger(
      SubscriptionSpec spec,
      SettlementSettings settings,
      Machine machine,
      MemoryBudget.MemoryQuota memoryShare,
      ConsumerMeters meters,
      RedeliveryTracker earlierDeliveries,
      SubscriptionState subscriptionState) {
    this.spec = spec;
    this.machine = machine;
    this.memoryShare = memoryShare;
    this.meters = meters;
    this.earlierDeliveries = earlierDeliveries;
    this.subscriptionState = subscriptionState;
    this.bufferedMessages = subscriptionState.bufferedMessages();
    this.gapTracker = subscriptionState.gapTracker();
    this.unacknowledgedCommits = gapTracker.unacknowledgedCommits();
    this.mayPostponeAcknowledgements = settings.postponesCommits();
    this.postponedCommits =
        settings.postponesCommits()
            ? subscriptionState.subscription().capability(CommitPostponing.class).orElse(null)
            : null;
    if (postponedCommits != null) {
      postponedCommits.postponeCommitsUpTo(MAX_COMMIT_INTERVAL_WITH_INBOX);
    }
  }

  /** Queues a finished message for acknowledgement. Any thread may call this. */
  @Override
  public void onFinished(InFlightMessage message) {
    unacknowledgedCommits.onFinished(message);
    finishedMessages.add(message);
  }

  @Override
  public CommitWatch watchCommits(List<InFlightMessage> messagesOfCall) {
    return unacknowledgedCommits.watchCall(messagesOfCall, machine);
  }

  @Override
  public SoleOwnership ownership() {
    return subscriptionState.assignments().ownership();
  }

  /**
   * Acknowledges the finished messages, unless they can wait to be saved in the gap store together
   * with later ones.
   */
  public void settleBeforePoll() {
    settleFinishedMessages(finishedMessages.takeAll(), chooseGapSaveMode());
  }

  /** Settles all finished messages. */
  public void settleAll() {
    settleFinishedMessages(finishedMessages.takeAll(), GapSaveMode.NOW);
  }

  /** Waits a moment for so many messages to finish, and settles all that have. */
  public void awaitAndSettleAll(int awaitedCount) {
    settleFinishedMessages(
        finishedMessages.awaitAndTakeAll(machine, awaitedCount, PollTimeoutPolicy.BUSY_WAIT),
        GapSaveMode.NOW);
  }

  /** Waits for so many messages to finish, and settles; false if the time ran out before that. */
  public boolean awaitFinishedAndSettle(int awaitedCount, Duration timeout) {
    int before = bufferedMessages.unfinishedCount();
    GapSaveMode saving = chooseGapSaveMode();
    if (saving == GapSaveMode.IN_BACKGROUND && before == 0) {
      int unsaved = bufferedMessages.messageCount();
      settleFinishedMessages(null, GapSaveMode.NOW); // only a save can make room
      if (bufferedMessages.messageCount() < unsaved) {
        return true;
      }
    }
    settleFinishedMessages(
        finishedMessages.awaitAndTakeAll(machine, awaitedCount, timeout), saving);
    return before - bufferedMessages.unfinishedCount() >= awaitedCount;
  }

  private GapSaveMode chooseGapSaveMode() {
    if (canDelayGapSave()) {
      return GapSaveMode.LATER;
    }
    return !subscriptionState.isPrefetching()
            && bufferedMessages.messageCount() >= BACKGROUND_SAVE_MIN_MESSAGES
        ? GapSaveMode.IN_BACKGROUND
        : GapSaveMode.NOW;
  }

  /**
   * Whether finished messages may wait to be saved in the gap store together with later ones. They
   * wait only while they keep no other message from arriving.
   */
  private boolean canDelayGapSave() {
    boolean canWait = mayPostponeAcknowledgements && !hasUrgentMessage;
    return gapTracker.isCollectingForNextSave(canWait)
        && subscriptionState
            .prefetching()
            .map(ahead ->
                canWait
                    && bufferedMessages.lanesAwaitingGapStore().stream()
                        .allMatch(ahead::hasSparePrefetch))
            .orElse(true)
        && bufferedMessages.messageCount() < Math.min(spec.maxUnsettled(), spec.maxSpan()) / 4
        && bufferedMessages.bytes() < memoryShare.currentLimitBytes() / 4;
  }

  /** An inbox may be unable to recognize another client's message, which has no stamp. */
  private static boolean isHarmlessToRedeliver(InFlightMessage inFlight) {
    return inFlight.isPassedOver()
        || (HARMLESS_TO_REDELIVER.contains(inFlight.processingOutcome())
            && inFlight.message.stamp().isPresent());
  }

  private void settleFinishedMessages(@Nullable InFlightMessage firstFinished, GapSaveMode saving) {
    gapTracker.processDismissals();
    for (InFlightMessage inFlight = firstFinished;
        inFlight != null;
        inFlight = inFlight.takeNextFinished()) {
      if (gapTracker.savesBeforeAcknowledging()) {
        gapTracker.onMessageProcessed(inFlight);
        bufferedMessages.countAsAwaitingGapStore(inFlight);
        hasUrgentMessage |= !isHarmlessToRedeliver(inFlight);
      } else {
        acknowledgeAndRelease(inFlight);
      }
    }
    if (gapTracker.savesBeforeAcknowledging()) {
      List<InFlightMessage> saved = gapTracker.takeSavedInBackground(saving == GapSaveMode.NOW);
      saved.forEach(this::acknowledgeAndRelease);
      if (saving == GapSaveMode.NOW
          || (saving == GapSaveMode.IN_BACKGROUND
              && saved.isEmpty()
              && !gapTracker.saveInBackground())) {
        gapTracker.saveAndTakeMessages().forEach(this::acknowledgeAndRelease);
      }
      hasUrgentMessage &= bufferedMessages.unfinishedCount() < bufferedMessages.messageCount();
    }
  }

  private void acknowledgeAndRelease(InFlightMessage inFlight) {
    if (inFlight.isPassedOver()) {
      // If the lane has moved to another member, that member passes over the record too.
      tryAcknowledge(inFlight);
    } else if (tryAcknowledge(inFlight)) {
      inFlight.acknowledged = true;
      settledCount++;
      hasProgressed |= inFlight.processingOutcome() != ProcessingOutcome.FILTERED;
      meters.countSettledMessage(inFlight);
    } else {
      meters.countLostAcknowledgement();
      if (inFlight.processingOutcome() == ProcessingOutcome.HANDLED
          && inFlight.inboxCommits.isEmpty()) {
        earlierDeliveries.rememberHandled(inFlight.delivery);
      }
      log.debug(
          "{} was processed, but its lane is no longer ours: it will be redelivered",
          inFlight.message);
    }
    unacknowledgedCommits.onSettled(inFlight);
    bufferedMessages.removeSettled(inFlight);
  }

  /**
   * Acknowledges a message, and returns whether the subscription accepted that. With a gap store,
   * an abandoned subscription acknowledges nothing: it can no longer save sequence numbers, and one
   * that is acknowledged unsaved becomes a false gap.
   */
  private boolean tryAcknowledge(InFlightMessage inFlight) {
    boolean accepted =
        !(isSubscriptionAbandoned && gapTracker.savesBeforeAcknowledging())
            && !gapTracker.mustRejoin()
            && subscriptionState.subscription().accept(inFlight.delivery);
    if (accepted
        && postponedCommits != null
        && !HARMLESS_TO_REDELIVER.contains(inFlight.processingOutcome())) {
      // A redelivered dead letter, for example, could take effect after later messages of its key.
      postponedCommits.commitLastAcceptedPromptly();
    }
    return accepted;
  }

  /**
   * Records that the subscription is given up, so that it can no longer save the progress of its
   * lanes in the gap store.
   */
  public void markAbandoned() {
    isSubscriptionAbandoned = true;
  }

  /** Whether a message that was not filtered out has been acknowledged since the last call. */
  public boolean getAndResetProgress() {
    boolean any = hasProgressed;
    hasProgressed = false;
    return any;
  }

  /** How many messages this subscription has acknowledged. */
  public long settledCount() {
    return settledCount;
  }
}
