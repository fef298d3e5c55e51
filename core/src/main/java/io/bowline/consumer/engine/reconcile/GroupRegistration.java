// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.reconcile;

import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.transport.GroupStarting;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Records a consumer's group beside its inbox, for reconciliations. Thread-safe. */
public final class GroupRegistration {
  private static final Logger log = LoggerFactory.getLogger(GroupRegistration.class);

  /** The wait after a failure: 1 minute. */
  private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

  private final ScheduledExecutorService writer;
  private final ConsumerSettings settings;
  private final SteadyClock clock;

  /** Whether the group never receives what was sent before its start had succeeded. */
  private final boolean skipsEarlierMessages;

  /** From this time on, the group answers for every message. */
  private volatile long beganAtNanos;

  private volatile boolean closed;
  private boolean hasWarned;

  /** Must be created before the consumer joins its group, and be followed by {@link #close}. */
  public GroupRegistration(Connected broker, ConsumerSettings settings) {
    this.writer = broker.state().checkThreads().groupRecords();
    this.settings = settings;
    this.clock = broker.machine().newClock();
    Optional<GroupStarting> starting = broker.transport().capability(GroupStarting.class);
    // An older group may have had members without an inbox, whose effects a resend would repeat.
    Optional<Duration> age =
        starting.flatMap(groups -> groups.takeAgeOfCreatedGroup(settings.subscription()));
    this.skipsEarlierMessages =
        settings.arrival().groupStart() != null
            || (age.isEmpty() && !starting.map(GroupStarting::keepsEarlierMessages).orElse(true));
    this.beganAtNanos = clock.nanos() - age.orElse(Duration.ZERO).toNanos();
  }

  /**
   * Records the group in the background, if its inbox has a place for that. Call it when the
   * consumer has started.
   */
  public void start() {
    if (skipsEarlierMessages) {
      beganAtNanos = clock.nanos();
    }
    settings
        .invocation()
        .handlerStores()
        .ledger()
        .ifPresent(ledger -> writer.execute(() -> recordOrRetry(ledger)));
  }

  private void recordOrRetry(InboxLedger ledger) {
    if (!closed && !tryRecordGroup(ledger)) {
      var _ =
          writer.schedule(() -> recordOrRetry(ledger), RETRY_DELAY.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private boolean tryRecordGroup(InboxLedger ledger) {
    try {
      ledger.recordGroup(
          settings.topic(),
          settings.group(),
          settings.disposition().deadLetterTopic(),
          Duration.ofNanos(clock.nanos() - beganAtNanos));
      return true;
    } catch (UnreadableTable refused) {
      if (!hasWarned) {
        hasWarned = true;
        log.warn(
            "Group {} of {} is not checked for lost messages. {}",
            settings.group(),
            settings.topic(),
            refused.getMessage());
      }
    } catch (RuntimeException outage) {
      log.debug(
          "Group {} of {} cannot be recorded now", settings.group(), settings.topic(), outage);
    }
    return false;
  }

  public void close() {
    closed = true;
  }
}
