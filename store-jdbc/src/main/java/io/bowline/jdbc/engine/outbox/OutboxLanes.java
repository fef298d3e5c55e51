// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import io.bowline.jdbc.engine.sql.IdList;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.Standing;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The lanes of an outbox and its relays, in one transaction. All times are by the database's clock.
 */
public final class OutboxLanes {
  /** How long after the end of its lease a relay is deleted. */
  private static final long FORGOTTEN_AFTER = Duration.ofMinutes(10).toMillis();

  private static final String RENEW_RELAY =
      "update bowline_outbox_relay set alive_until = ? where outbox = ? and relay = ?";
  private static final String FIRST_RELAY =
      "insert into bowline_outbox_relay (alive_until, outbox, relay) values (?, ?, ?)";
  private static final String OLD_RELAYS =
      "delete from bowline_outbox_relay where outbox = ? and alive_until < ?";
  private static final String COUNT_RELAYS =
      "select count(*) from bowline_outbox_relay where outbox = ? and alive_until > ?"
          + " and alive_until <= ?";
  private static final String KNOWN_RELAY =
      "select count(*) from bowline_outbox_relay where outbox = ? and relay = ?";
  private static final String NO_RELAY =
      "delete from bowline_outbox_relay where outbox = ? and relay = ?";
  private static final String RENEW =
      "update bowline_outbox_lane set free_at = ? where outbox = ? and owner = ?";
  private static final String ALL =
      "select lane, owner, epoch, free_at from bowline_outbox_lane where outbox = ? order by lane";
  private static final String FIRST =
      "insert into bowline_outbox_lane (outbox, lane, owner, epoch, free_at)"
          + " values (?, ?, '', 0, 0)";
  private static final String SHORTEN =
      "update bowline_outbox_lane set free_at = ? where outbox = ? and free_at > ?";
  private static final String TAKE =
      "update bowline_outbox_lane set owner = ?, epoch = epoch + 1, free_at = ?"
          + " where outbox = ? and lane = ? and epoch = ? and free_at <= ?";
  private static final String GIVE =
      "update bowline_outbox_lane set owner = '', free_at = 0"
          + " where outbox = ? and lane = ? and owner = ? and epoch = ?";
  private static final String LEAVE =
      "update bowline_outbox_lane set owner = '', free_at = 0 where outbox = ? and owner = ?";
  private static final String FREE =
      "update bowline_outbox_lane set owner = '', free_at = 0 where outbox = ?";
  private static final String NO_RELAYS = "delete from bowline_outbox_relay where outbox = ?";
  private static final String LOCK_MINE =
      "select lane from bowline_outbox_lane where outbox = ? and owner = ? order by lane"
          + " for update";
  private static final String HOLDERS =
      "select lane, owner, epoch from bowline_outbox_lane where outbox = ? and lane in (%s)"
          + " order by lane for update";
  private static final String HOLDER =
      "select owner, epoch from bowline_outbox_lane where outbox = ? and lane = ? for update";

  private final Transaction transaction;
  private final String outbox;

  public OutboxLanes(Transaction transaction, String outbox) {
    this.transaction = transaction;
    this.outbox = outbox;
  }

  private record Lane(int lane, String owner, long epoch, long freeAt) {}

  public Standing beat(String relay, Duration lease) throws SQLException {
    long now = transaction.now();
    long until = now + lease.toMillis();
    long latest = Math.max(until, now + OutboxRelayBuilder.LONGEST_LEASE.toMillis());
    // Some drivers do not count rows whose values did not change.
    if (transaction.update(RENEW_RELAY, until, outbox, relay) == 0
        && transaction.number(KNOWN_RELAY, outbox, relay) == 0) {
      transaction.update(FIRST_RELAY, until, outbox, relay);
      transaction.update(OLD_RELAYS, outbox, now - FORGOTTEN_AFTER);
    }
    transaction.execute(LOCK_MINE, outbox, relay); // in the order of lanes, against deadlocks
    transaction.update(RENEW, until, outbox, relay);
    List<LaneLease> mine = new ArrayList<>();
    int free = 0;
    boolean clockWentBack = false;
    for (Lane lane : lanes()) {
      if (lane.owner.equals(relay)) {
        mine.add(new LaneLease(lane.lane, relay, lane.epoch));
      } else if (lane.freeAt <= now) {
        free++;
      }
      clockWentBack |= lane.freeAt > latest;
    }
    if (clockWentBack) {
      // A running relay renews its leases in time; those of a crashed one would last for hours.
      transaction.update(SHORTEN, latest, outbox, latest);
    }
    return new Standing(mine, (int) transaction.number(COUNT_RELAYS, outbox, now, latest), free);
  }

  private List<Lane> lanes() throws SQLException {
    List<Lane> lanes = read();
    if (lanes.isEmpty()) {
      for (int lane = 0; lane < OutboxTables.LANES; lane++) {
        transaction.update(FIRST, outbox, lane);
      }
      lanes = read();
    }
    return lanes;
  }

  /** Whether a relay has ever used this outbox. */
  public boolean known() throws SQLException {
    return !read().isEmpty();
  }

  private List<Lane> read() throws SQLException {
    return transaction.list(
        ALL,
        row -> new Lane(row.getInt(1), row.getString(2), row.getLong(3), row.getLong(4)),
        outbox);
  }

  /** Commits to disk, since a crash must not undo a fencing token that is in use. */
  public List<LaneLease> take(String relay, int most, Duration lease) throws SQLException {
    transaction.commitToDisk();
    long now = transaction.now();
    List<LaneLease> taken = new ArrayList<>();
    for (Lane lane : lanes()) {
      if (taken.size() == most) {
        break;
      }
      long until = now + lease.toMillis();
      boolean free = lane.freeAt <= now;
      if (free && transaction.update(TAKE, relay, until, outbox, lane.lane, lane.epoch, now) == 1) {
        taken.add(new LaneLease(lane.lane, relay, lane.epoch + 1));
      }
    }
    return taken;
  }

  public int giveBack(List<LaneLease> leases) throws SQLException {
    int given = 0;
    for (LaneLease lease : leases) {
      given += transaction.update(GIVE, outbox, lease.lane(), lease.relay(), lease.epoch());
    }
    return given;
  }

  public int leave(String relay) throws SQLException {
    int free = transaction.update(LEAVE, outbox, relay);
    return free + transaction.update(NO_RELAY, outbox, relay);
  }

  public int freeAll() throws SQLException {
    int relays = transaction.update(NO_RELAYS, outbox);
    return relays + transaction.update(FREE, outbox);
  }

  /** Whether the lease is still valid; if so, no relay can take the lane before the commit. */
  boolean isHeld(LaneLease lease) throws SQLException {
    return transaction
        .first(
            HOLDER,
            row -> row.getString(1).equals(lease.relay()) && row.getLong(2) == lease.epoch(),
            outbox,
            lease.lane())
        .orElse(false);
  }

  /** Returns the leases that are still valid; no relay can take their lanes before the commit. */
  Set<LaneLease> held(Set<LaneLease> leases) throws SQLException {
    List<Integer> lanes = leases.stream().map(LaneLease::lane).toList();
    Set<LaneLease> held =
        new HashSet<>(IdList.list(transaction, HOLDERS, OutboxLanes::lease, lanes, outbox));
    held.retainAll(leases);
    return held;
  }

  private static LaneLease lease(ResultSet row) throws SQLException {
    return new LaneLease(row.getInt(1), row.getString(2), row.getLong(3));
  }

  /** Locks the rows of a lane until the transaction ends. */
  void lock(int lane) throws SQLException {
    transaction.execute(HOLDER, outbox, lane);
  }
}
