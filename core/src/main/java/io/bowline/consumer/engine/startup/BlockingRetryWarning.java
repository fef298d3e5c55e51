// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.startup;

import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.consumer.engine.retrystore.RetryStoreSettings;
import io.bowline.consumer.engine.settings.ConsumerSettings;
import io.bowline.retry.Retry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of long retries in memory, for brokers on which a waiting message stops its whole queue. It
 * has a logger of its own, since a team may accept that.
 */
public final class BlockingRetryWarning {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.blocking-retries");
  private static final Duration MAX_TOLERATED_WAIT = Duration.ofSeconds(10);

  /** After this many attempts, a back-off that doubles has reached its longest delay. */
  private static final int ATTEMPTS_UNTIL_LONGEST_DELAY = 64;

  private static final String ADD_STORE_ADVICE =
      "Add a retry store, with the tables of the script retry. A running group needs two"
          + " deployments, since one would reorder keys: first retry-store.mode=drain"
          + " (drainRetryStore in plain Java), then retry-store.after=100ms instead (retryStore)."
          + " If it can have no retry store, shorten its retries";

  private static final String STORE_SOONER_ADVICE =
      "Let its retry store take them sooner: set retry-store.after=100ms (the second argument of"
          + " retryStore in plain Java)";

  private BlockingRetryWarning() {}

  public static void logIfRetriesWaitLong(ConsumerSettings settings) {
    RetryStoreSettings store = settings.diversion().retryStore();
    ServiceDescription service = settings.service();
    if (settings.scheduling().ordering().isByLane()
        || !settings.invocation().handlerStores().allowsRetryStore()
        || (store == null && service != null && !service.allowsRetryStore())
        || (store != null && !store.acceptsNewKeys())) {
      return;
    }
    int attempts = attemptsInMemory(settings.disposition().retry(), store);
    Duration wait = settings.disposition().retry().longestWait(attempts);
    if (wait.compareTo(MAX_TOLERATED_WAIT) > 0) {
      log.warn(
          "Consumer {} of {} keeps a failing message in memory {}. In an orderly group, this broker"
              + " meanwhile delivers nothing more of that message's queue, so other keys wait too."
              + " {}. To accept the wait, turn off the logger {}",
          settings.group(),
          settings.topic(),
          attempts == Integer.MAX_VALUE
              ? "without a limit"
              : "for up to " + wait.toSeconds() + " s",
          store == null ? ADD_STORE_ADVICE : STORE_SOONER_ADVICE,
          log.getName());
    }
  }

  /** How often a message fails before it is stored or has no attempt left. */
  private static int attemptsInMemory(Retry retry, @Nullable RetryStoreSettings store) {
    if (store != null) {
      for (int usedAttempts = 1;
          usedAttempts < Math.min(retry.limit(), ATTEMPTS_UNTIL_LONGEST_DELAY);
          usedAttempts++) {
        if (store.isLongEnoughToStore(
            retry.longestWait(usedAttempts + 1).minus(retry.longestWait(usedAttempts)))) {
          return usedAttempts;
        }
      }
    }
    return retry.limit();
  }
}
