// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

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
 * Decides when a consumer must join its group again because its database has lost commits: saves of
 * the gap store, or {@link UnacknowledgedCommits} of an inbox. Confined to the polling thread.
 */
public final class LostCommitGuard {
  private static final Logger log = LoggerFactory.getLogger(LostCommitGuard.class);

  private final GapSettings settings;
  private final BooleanSupplier hasInbox;
  private final GapMeters meters;
  private final ConfirmedSaveHistory history = new ConfirmedSaveHistory();

  /** The server that the last save has named. */
  private @Nullable String lastServer;

  // The other fields belong to the current subscription.
  private BooleanSupplier mayRejoin = () -> false;
  private UnacknowledgedCommits commits = new UnacknowledgedCommits();
  private @Nullable IllegalStateException reasonToRejoin;

  /**
   * Creates the guard of a consumer.
   *
   * @param hasInbox whether the handler is known to use an inbox. Only then do saves name their
   *     server
   */
  public LostCommitGuard(GapSettings settings, BooleanSupplier hasInbox, GapMeters meters) {
    this.settings = settings;
    this.hasInbox = hasInbox;
    this.meters = meters;
  }

  /**
   * Begins a subscription.
   *
   * @param mayRejoin whether the subscription can be closed without losing messages
   */
  void beginSubscription(UnacknowledgedCommits commits, BooleanSupplier mayRejoin) {
    this.mayRejoin = mayRejoin;
    this.commits = commits;
    reasonToRejoin = null;
  }

  /** Checks a claim that the store has granted. */
  void onClaimed(Claim claim) {
    if (!(settings.store() instanceof VerifyingGapStore) || reasonToRejoin instanceof CommitsLost) {
      return;
    }
    try {
      history.recordClaim(claim);
    } catch (CommitsLost lost) {
      onCommitsLost(lost);
    }
  }

  /** What the next save is to check, given the lanes that this member has claimed. */
  VerifyingGapStore.Check nextCheck(Set<Integer> claimedLanes) {
    ConfirmedSave earlier = history.findLastSave(claimedLanes);
    return new VerifyingGapStore.Check(earlier, hasInbox.getAsBoolean() || !commits.isEmpty());
  }

  /** Records a save that the store has confirmed, and whose check has found no loss. */
  void onSaved(Iterable<Change> changes, VerifyingGapStore.Result result) {
    for (Change change : changes) {
      if (!result.refusedLanes().contains(change.claim().lane())) {
        history.recordSave(change);
      }
    }
    String server = result.server();
    if (server != null) {
      commits.verifyAfterSaveOn(server);
      if (lastServer != null && !lastServer.equals(server)) {
        commits.holdIfAnyMessageIsStored();
      }
      lastServer = server;
    }
  }

  private void rejoinOrAcceptLoss(UnacknowledgedCommits.Hold hold) {
    String finding = hold.isLossProven() ? "lacks" : "may lack";
    if (mayRejoin.getAsBoolean()) {
      reasonToRejoin = new ServerChanged();
      log.info(
          "The database of group {} of {} has restarted or failed over, and {} the effects of"
              + " messages that are not acknowledged yet. The consumer joins its group again, so"
              + " that they are repeated before later ones",
          settings.group(),
          settings.topic(),
          finding);
      return;
    }
    commits.acceptLoss(hold);
    if (hold.isLossProven()) {
      meters.countLostCommits();
    }
    log.warn(
        "The database of group {} of {} has restarted or failed over, and {} the effects of the"
            + " last messages. The consumer cannot have them delivered again, since the broker"
            + " might drop them if they were returned, as under a delivery limit. Recover them by"
            + " docs/operation/database-failures.md",
        settings.group(),
        settings.topic(),
        finding);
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
    UnacknowledgedCommits.Hold hold = commits.hold();
    if (hold != null && reasonToRejoin == null) {
      rejoinOrAcceptLoss(hold);
    }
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
