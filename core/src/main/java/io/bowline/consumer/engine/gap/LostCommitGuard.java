// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.gap.GapStore.Change;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.gap.engine.VerifyingGapStore;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a consumer must join its group again because of its gap store's database: if that
 * has lost commits, or if another server answers, which may lack the latest ones. Confined to the
 * polling thread.
 */
public final class LostCommitGuard {
  private static final Logger log = LoggerFactory.getLogger(LostCommitGuard.class);

  private final GapSettings settings;
  private final BooleanSupplier hasInbox;
  private final SteadyClock clock;
  private final GapMeters meters;
  private final ConfirmedSaveHistory history = new ConfirmedSaveHistory();
  private final RecentServers servers = new RecentServers();

  // The other fields belong to the current subscription.
  private BooleanSupplier mayRejoin = () -> false;
  private ServerWatch serverWatch = ServerWatch.OFF;
  private @Nullable IllegalStateException reasonToRejoin;

  private enum ServerWatch {
    /** The database does not name its server. */
    OFF,
    /**
     * The server is asked for its name at the first claim, before any handler runs. An inbox inside
     * the user's handler is not known by then, so the first save after its call asks.
     */
    NOT_ASKED,
    /** Each save names its server. */
    ON
  }

  /**
   * Creates the guard of a consumer.
   *
   * @param hasInbox whether the handler is known to use an inbox. Only then is the server watched,
   *     since any other handler would repeat its effects after each restart of the database
   */
  public LostCommitGuard(
      GapSettings settings, BooleanSupplier hasInbox, SteadyClock clock, GapMeters meters) {
    this.settings = settings;
    this.hasInbox = hasInbox;
    this.clock = clock;
    this.meters = meters;
  }

  /**
   * Begins a subscription.
   *
   * @param mayRejoin whether the subscription can be closed without losing messages
   */
  void beginSubscription(BooleanSupplier mayRejoin) {
    this.mayRejoin = mayRejoin;
    serverWatch = ServerWatch.NOT_ASKED;
    reasonToRejoin = null;
  }

  /**
   * Checks a claim that the store has granted.
   *
   * @throws RuntimeException if the store fails
   */
  void onClaimed(Claim claim) {
    if (!(settings.store() instanceof VerifyingGapStore store)
        || reasonToRejoin instanceof CommitsLost) {
      return;
    }
    try {
      history.recordClaim(claim);
    } catch (CommitsLost lost) {
      onCommitsLost(lost);
    }
    if (serverWatch == ServerWatch.NOT_ASKED && hasInbox.getAsBoolean()) {
      String server = store.findServer(claim.lane()).orElse(null);
      serverWatch = server == null ? ServerWatch.OFF : ServerWatch.ON;
      if (server != null) {
        var unused = servers.recordAnswer(server, clock.nanos());
      }
    }
  }

  /** What the next save is to check, given the lanes that this member has claimed. */
  VerifyingGapStore.Check nextCheck(Set<Integer> claimedLanes) {
    ConfirmedSave earlier = history.findLastSave(claimedLanes);
    return new VerifyingGapStore.Check(
        earlier, serverWatch != ServerWatch.OFF && hasInbox.getAsBoolean());
  }

  /** Records a save that the store has confirmed, and whose check has found no loss. */
  void onSaved(Iterable<Change> changes, VerifyingGapStore.Result result) {
    for (Change change : changes) {
      if (!result.refusedLanes().contains(change.claim().lane())) {
        history.recordSave(change);
      }
    }
    if (result.server() != null) {
      boolean hasAskedBefore = serverWatch == ServerWatch.ON;
      serverWatch = ServerWatch.ON;
      if (servers.recordAnswer(result.server(), clock.nanos()) && hasAskedBefore) {
        onServerChanged();
      }
    }
  }

  private void onServerChanged() {
    if (mayRejoin.getAsBoolean()) {
      reasonToRejoin = new ServerChanged();
      log.info(
          "The database of the gap store of group {} of {} has restarted or failed over. The"
              + " consumer joins its group again, so that its inbox checks the messages that it"
              + " has not acknowledged yet. If a failover has lost the effect of one, it is"
              + " repeated after later ones of its key",
          settings.group(),
          settings.topic());
    } else {
      log.warn(
          "The database of the gap store of group {} of {} has restarted or failed over. The"
              + " consumer cannot have its last messages checked again, since the broker might"
              + " drop them if they were returned, as under a delivery limit. After a failover with"
              + " asynchronous replication, their effects may be gone. See"
              + " docs/operation/database-failures.md",
          settings.group(),
          settings.topic());
    }
  }

  void onCommitsLost(CommitsLost lost) {
    reasonToRejoin = lost;
    history.clear();
    meters.countLostCommits();
    log.warn(
        "The database of the gap store of group {} of {} has lost commits, as after a restore or a"
            + " failover to a replica that was behind: {}. Effects in that database may be gone"
            + " too. The consumer joins its group again, and reports the affected messages of a"
            + " lane as missing when the lane's next message arrives. See"
            + " docs/operation/database-failures.md",
        settings.group(),
        settings.topic(),
        lost.getMessage());
  }

  /** Whether the handler is known to use an inbox. */
  boolean hasInbox() {
    return hasInbox.getAsBoolean();
  }

  /** Whether nothing more may be saved or acknowledged in this subscription. */
  boolean mustRejoin() {
    return reasonToRejoin != null;
  }

  /**
   * Throws if the consumer must drop its messages and join its group again, which loads what the
   * database still has.
   */
  void throwIfMustRejoin() {
    if (reasonToRejoin != null) {
      throw reasonToRejoin;
    }
  }

  /** What the store has confirmed, in this subscription and in earlier ones. */
  ConfirmedSaveHistory history() {
    return history;
  }
}
