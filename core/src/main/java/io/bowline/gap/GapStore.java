// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap;

import io.bowline.engine.ChangeLog;
import io.bowline.engine.Names;
import io.bowline.gap.engine.BrokerLossStorage;
import io.bowline.gap.engine.GapStoreAdmin;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Stores which messages a group has finished, so that losses around restarts and rebalances are
 * detected too. The state of a lane is saved before its messages are acknowledged: it may be ahead
 * of the broker's position, which is harmless, and never behind it, which would cause false alarms.
 * Therefore all members of a group must use the same store, from the first day on. Thread-safe. A
 * consumer waits for it: each method returns within seconds or throws.
 *
 * <p>A <em>chain</em> is the sequence of numbers that one run of a producer sends to one lane, so
 * each restart of a producer adds chains. A store may remove old ones, but never one with
 * {@linkplain ChainState#missing missing} numbers. Bowline's stores keep about 1,000 others for
 * each lane. If a producer sends again after its chain was removed, its earlier numbers are not
 * checked, with a warning. A job that starts every minute can cause that within a day.
 */
public interface GapStore {

  /**
   * Claims a lane: earlier claims can no longer save it.
   *
   * @return the saved state, and a claim with a higher number than all earlier ones
   * @throws RuntimeException if that is not possible now; it is retried
   */
  Claim claim(GroupLane lane);

  /**
   * Claims a lane as {@link #claim} does, but may leave out the chains that are not wanted and have
   * no missing numbers. By default it returns all. Override it, together with {@link #find}, for a
   * broker such as RocketMQ, where a lane is claimed for each received batch.
   *
   * @param wanted chains of this lane, which need not exist
   * @throws RuntimeException if that is not possible now; it is retried
   */
  default Claim claimPart(GroupLane lane, Set<Gap.Chain> wanted) {
    return claim(lane);
  }

  /**
   * Reads the saved state of one chain. A consumer keeps only recent chains in memory, and calls
   * this when an older one continues. By default it searches the result of {@link #read}.
   *
   * @return empty if the chain was never saved, or has been removed
   * @throws RuntimeException if that is not possible now
   */
  default Optional<ChainState> find(Gap.Chain chain) {
    return read(chain.topic(), chain.group()).getOrDefault(chain.lane(), List.of()).stream()
        .filter(state -> state.epoch() == chain.epoch() && state.source().equals(chain.source()))
        .findFirst();
  }

  /**
   * Removes old chains of the claimed lane, except those with missing numbers. It does nothing if
   * another member has claimed the lane since. A consumer calls this after it has added some
   * hundred chains to the lane. By default it does nothing.
   *
   * @throws RuntimeException if that is not possible now
   */
  default void trim(Claim claim) {}

  /**
   * Saves states of a claimed lane, all of them or none; others stay as they are. With an empty
   * list it only returns whether the claim is still valid.
   *
   * @return false, and nothing is saved, if another member has claimed the lane since
   * @throws RuntimeException if that is not possible now; it is retried, and nothing is
   *     acknowledged before
   */
  boolean save(Claim claim, List<ChainState> changed);

  /**
   * Does the same as {@link #save} for several lanes. By default it calls that method for each.
   * Override it if one request can save them all, since the consumer waits for this.
   *
   * @param changes at most one for each lane
   * @return the lanes that another member has claimed since; all others are saved
   * @throws RuntimeException if that is not possible now; some lanes may be saved
   */
  default Set<GroupLane> saveAll(List<Change> changes) {
    Set<GroupLane> refused = new HashSet<>();
    for (Change change : changes) {
      if (!save(change.claim(), change.chains())) {
        refused.add(change.claim().lane());
      }
    }
    return refused;
  }

  /**
   * Reads the saved states of a topic and group, by lane, without claiming any. For reports: called
   * rarely, by any thread.
   *
   * @throws RuntimeException if that is not possible now
   */
  Map<Integer, List<ChainState>> read(String topic, String group);

  /**
   * Reads the open losses of a topic and group that have a {@linkplain Gap#cause() cause}, the
   * oldest first. They are kept by the other methods, under a group name of their own, so
   * implementations need not override this.
   *
   * @throws RuntimeException if that is not possible now
   */
  default List<Gap> losses(String topic, String group) {
    return BrokerLossStorage.read(this, topic, group);
  }

  /**
   * Saves a loss that has a {@linkplain Gap#cause() cause}: as open if its state is {@link
   * Gap.State#GAP}, otherwise as closed. Any member may do so, without affecting the claims of the
   * group's lanes. Implementations need not override this.
   *
   * @return false, and nothing is saved, if the store knew as much: the loss is not new, or was not
   *     open
   * @throws RuntimeException if that is not possible now
   */
  default boolean saveLoss(Gap loss) {
    return BrokerLossStorage.save(this, loss);
  }

  /**
   * Reads what a group misses, as its members have saved it: reported gaps and {@link #losses}
   * before suspected gaps, the oldest first. Implementations need not override this.
   *
   * @throws RuntimeException if that is not possible now
   */
  default List<Gap> gaps(String topic, String group) {
    return GapStoreAdmin.readOpenGaps(this, topic, group);
  }

  /**
   * Dismisses a reported gap from any process, without disturbing the members of its group. They
   * close it within about 10 s, or after their start. The logger {@code io.bowline.changes} records
   * it. Implementations need not override this.
   *
   * @param gap one of {@link #gaps}
   * @param operator the operator, for the log
   * @return false, and nothing is saved, if it is not open, or only suspected
   * @throws RuntimeException if that is not possible now
   */
  default boolean dismiss(Gap gap, String operator, String reason) {
    Names.required("name", operator);
    Names.required("reason", reason);
    boolean dismissed = GapStoreAdmin.dismiss(this, gap);
    if (dismissed) {
      ChangeLog.logOperatorAction(
          operator, Clock.systemUTC().instant(), "dismissed " + gap + ": " + reason);
    }
    return dismissed;
  }

  /**
   * A lane as one group reads it.
   *
   * @param topic the topic
   * @param group the group
   * @param lane the lane
   */
  record GroupLane(String topic, String group, int lane) {}

  /**
   * The right to save the state of a lane.
   *
   * @param lane the lane
   * @param number higher than that of each earlier claim of the lane
   * @param chains the state when it was claimed
   */
  record Claim(GroupLane lane, long number, List<ChainState> chains) {
    /** Makes the list unmodifiable. */
    public Claim {
      chains = List.copyOf(chains);
    }
  }

  /**
   * What is to be saved of one lane.
   *
   * @param claim the claim of the lane
   * @param chains the states that have changed
   */
  record Change(Claim claim, List<ChainState> chains) {}
}
