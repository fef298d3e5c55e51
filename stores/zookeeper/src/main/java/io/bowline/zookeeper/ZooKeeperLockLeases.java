// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import io.bowline.engine.Durations;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Names;
import io.bowline.lock.LeasedLocks;
import io.bowline.lock.LockLease;
import io.bowline.lock.LockLeases;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/**
 * Leases locks by ZooKeeper (3.5.3 or later), for {@link LeasedLocks}. The lock of a name belongs
 * to the oldest ephemeral node below the node of that name. Thread-safe.
 *
 * <pre>{@code
 * KeyLock locks =
 *     LeasedLocks.in(ZooKeeperLockLeases.in(curator, "beans"), ZooKeeperLockLeases.LEASE);
 * }</pre>
 *
 * <p>A node ends with the session of the {@code CuratorFramework}, or earlier when a process that
 * asks for the lock has seen no renewal for a whole lease. A lease is renewed by a write, since a
 * server that lost its leader still answers reads. The leader learns of heartbeats to other servers
 * with a delay of up to a third of a session. So the session must be at least 1.5 times as long as
 * the lease: then the holder has given up before the leader ends the session. If the session is
 * known to have ended, the holder is notified at once.
 *
 * <p>The token is the transaction number (czxid) that created the node. ZooKeeper increases it
 * across all its nodes, so tokens grow although nothing is stored for a free name. A new ZooKeeper,
 * or one that was restored from a backup, starts with lower tokens, which a fence refuses: use a
 * new realm there.
 *
 * <p>The nodes of names are containers, which the server deletes some time after they became empty.
 * All nodes are created by the given client, with its namespace, logins and ACLs.
 */
public final class ZooKeeperLockLeases implements LockLeases {
  /**
   * A lease for Curator's default session of 60 s, which a server with default settings shortens to
   * 40 s: 20 s.
   */
  public static final Duration LEASE = Duration.ofSeconds(20);

  /** The longest time for an answer: 5 s. */
  public static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);

  private static final String ROOT_PATH = "/bowline/lock/";

  private final CuratorFramework client;
  private final LockNodeClient nodes;
  private final ExpiredLockNodeRemover expiredNodeRemover;
  private final String lockNamespacePath;

  private final Map<String, GrantedLease> leasesByOwner = new ConcurrentHashMap<>();

  /**
   * The lease of a lock that this process has acquired.
   *
   * @param path its node
   * @param session the session of the node: each handle has only one session
   */
  private record GrantedLease(LockLease lease, String path, ZooKeeper session) {
    boolean maySessionBeAlive() {
      return session.getState().isAlive();
    }
  }

  private ZooKeeperLockLeases(CuratorFramework client, String realm) {
    this.client = client;
    nodes = new LockNodeClient(client);
    expiredNodeRemover = new ExpiredLockNodeRemover(nodes);
    lockNamespacePath = ROOT_PATH + NodeNameEncoder.of(realm) + "/";
  }

  /**
   * Creates the leases, without using ZooKeeper yet. The caller starts the client, and closes it
   * after the locks.
   *
   * @param realm separates these names from others, such as {@code beans}
   * @throws IllegalArgumentException if the realm is blank
   */
  public static ZooKeeperLockLeases in(CuratorFramework client, String realm) {
    return new ZooKeeperLockLeases(client, Names.required("realm of locks", realm));
  }

  @Override
  public Optional<LockLease> take(String name, String owner, Duration leaseDuration) {
    String what = "Taking the lock of " + LogSafeText.formatName(name);
    String place = lockNamespacePath + NodeNameEncoder.of(name);
    if (!expiredNodeRemover.deleteExpiredAndCheckLockFree(what, place)) {
      return Optional.empty(); // most calls end here, without a write
    }
    ZooKeeper session = currentSession(what);
    requireSessionOutlastsLease(what, session, leaseDuration);
    // The path is unique, so a delayed request does no harm.
    String path = place + "/" + UUID.randomUUID() + LockNodeClient.LEASED_NODE_SUFFIX;
    Stat own = nodes.createEphemeral(what, path, name, leaseDuration);
    try {
      if (!isOldestNodeOfLock(what, place, path, own)) {
        nodes.deleteInBackground(path);
        return Optional.empty();
      }
      requireSameSession(what, session, own);
    } catch (RuntimeException failure) {
      nodes.deleteInBackground(path);
      throw failure;
    }
    LockLease lease = new LockLease(name, owner, own.getCzxid());
    leasesByOwner.put(owner, new GrantedLease(lease, path, session));
    return Optional.of(lease);
  }

  /**
   * Whether our node is the oldest one below the lock's node. Any older node was created before
   * ours, so our session sees it by now.
   */
  private boolean isOldestNodeOfLock(
      String operation, String lockPath, String ownPath, Stat ownNode) {
    for (String node : nodes.listChildren(operation, lockPath)) {
      String other = lockPath + "/" + node;
      if (!other.equals(ownPath) && nodes.existsAndWasCreatedBefore(operation, other, ownNode)) {
        return false;
      }
    }
    return true;
  }

  private ZooKeeper currentSession(String operation) {
    try {
      return client.getZookeeperClient().getZooKeeper();
    } catch (Exception e) {
      throw new ZooKeeperStoreException(operation + " in ZooKeeper failed: " + e.getMessage(), e);
    }
  }

  private static void requireSessionOutlastsLease(
      String operation, ZooKeeper session, Duration leaseDuration) {
    long millis = session.getSessionTimeout();
    if (millis <= 0) { // the session was replaced a moment ago, and is not connected yet
      throw notConnectedError(operation);
    }
    if (leaseDuration.toMillis() * 3 > millis * 2) {
      throw new IllegalStateException(
          "%s: a lease of %d ms needs a session of %d ms, but this one has %d ms, as the client"
                  .formatted(
                      operation, leaseDuration.toMillis(), leaseDuration.toMillis() * 3 / 2, millis)
              + " asked for (sessionTimeoutMs) or the server allows (maxSessionTimeout). Give"
              + " LeasedLocks.in a lease of at most %d ms".formatted(millis * 2 / 3));
    }
  }

  private void requireSameSession(String operation, ZooKeeper session, Stat ownNode) {
    if (!isOwnedByCurrentSession(session, ownNode)) {
      throw new ZooKeeperStoreException(
          operation + " in ZooKeeper failed: its session ended, so retry", null);
    }
  }

  /** Whether this is still the client's session, and owns the node. */
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private boolean isOwnedByCurrentSession(ZooKeeper session, Stat ownNode) {
    return currentSession("Reading the session") == session
        && session.getSessionId() == ownNode.getEphemeralOwner();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  public boolean renew(LockLease lease, Duration leaseDuration) {
    GrantedLease held = leasesByOwner.get(lease.owner());
    if (held == null || !held.maySessionBeAlive()) {
      return false;
    }
    String what = "Renewing the lock of " + LogSafeText.formatName(lease.name());
    if (!nodes.isConnected()) {
      throw notConnectedError(what);
    }
    if (currentSession(what) != held.session) {
      return false;
    }
    Duration within = Durations.min(ANSWER_WITHIN, leaseDuration.dividedBy(3));
    Optional<Stat> written =
        nodes.writeRenewal(what, held.path, lease.name(), leaseDuration, within);
    return written.isPresent() && isOwnedByCurrentSession(held.session, written.get());
  }

  private static ZooKeeperStoreException notConnectedError(String operation) {
    return new ZooKeeperStoreException(
        operation + " in ZooKeeper failed: there is no connection", null);
  }

  @Override
  public void giveBack(LockLease lease) {
    GrantedLease held = leasesByOwner.remove(lease.owner());
    if (held == null || !held.maySessionBeAlive()) {
      return; // a node goes with its session, and a failed take() deletes its own
    }
    nodes.deleteAndAwait(
        "Releasing the lock of " + LogSafeText.formatName(lease.name()), held.path);
  }

  /**
   * Has holders notified when their locks are lost with the session. Curator reports LOST for a
   * session that ended, and for one that it gave up itself.
   */
  @Override
  public Runnable tellWhatIsOver(Consumer<LockLease> onLeaseLost) {
    ConnectionStateListener listener =
        (_, state) -> {
          if (state == ConnectionState.LOST || state == ConnectionState.RECONNECTED) {
            leasesByOwner.values().stream()
                .filter(held -> !held.maySessionBeAlive())
                .forEach(held -> onLeaseLost.accept(held.lease));
          }
        };
    client.getConnectionStateListenable().addListener(listener);
    return () -> client.getConnectionStateListenable().removeListener(listener);
  }
}
