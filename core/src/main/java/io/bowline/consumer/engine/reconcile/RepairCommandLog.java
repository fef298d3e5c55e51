// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.reconcile;

import io.bowline.consumer.engine.gap.GapSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.engine.LogSafeText;
import io.bowline.gap.Gap;
import io.bowline.gap.GapStore;
import io.bowline.repair.engine.RepairRequest;
import io.bowline.repair.engine.SelfCheckSource;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the command that repairs a member's gaps when there are new ones, at most once a minute.
 * Confined to the polling thread, which leaves the inbox's database to another one.
 */
public final class RepairCommandLog {
  private static final Logger log = LoggerFactory.getLogger(RepairCommandLog.class);

  private static final long PAUSE_MILLIS = Duration.ofMinutes(1).toMillis();

  private final GapSettings settings;
  private final @Nullable SelfCheckSource inbox;
  private final Executor threads;
  private List<Gap> examined = List.of();
  private long nextLogMillis;

  public RepairCommandLog(ConsumerSettings consumer, Executor threads) {
    this.settings = consumer.arrival().gaps();
    this.inbox =
        consumer
            .invocation()
            .handlerStores()
            .ledger()
            .flatMap(ledger -> ledger.capability(SelfCheckSource.class))
            .orElse(null);
    this.threads = threads;
  }

  @SuppressWarnings("ReferenceEquality") // the view replaces its list with each change
  public void logIfDue(List<Gap> open, long nowMillis) {
    if (open == examined || nowMillis < nextLogMillis) {
      return;
    }
    boolean hasNewGap = open.stream().anyMatch(gap -> RepairRequest.covers(gap) && isNew(gap));
    examined = open;
    GapStore store = settings.store();
    if (hasNewGap && store != null && inbox != null) {
      nextLogMillis = nowMillis + PAUSE_MILLIS;
      threads.execute(() -> readAndLog(inbox, store, open));
    }
  }

  private boolean isNew(Gap gap) {
    return examined.stream()
        .noneMatch(known ->
            known.state() == gap.state()
                && known.chain().equals(gap.chain())
                && known.from() <= gap.from()
                && gap.to() <= known.to());
  }

  private void readAndLog(SelfCheckSource inbox, GapStore store, List<Gap> open) {
    try {
      for (RepairRequest request :
          RepairRequest.read(
              inbox.openReceiver(settings.topic(), settings.group(), store, null), open)) {
        log.warn(
            "Group {} of {} lacks messages. {} {}",
            settings.group(),
            settings.topic(),
            request.introduction(),
            LogSafeText.escape(request.command()));
      }
    } catch (RuntimeException failure) {
      log.warn(
          "Group {} of {} lacks messages. bowline gaps prints the command that repairs that,"
              + " since the inbox cannot be read now: {}",
          settings.group(),
          settings.topic(),
          failure.getMessage());
    }
  }
}
