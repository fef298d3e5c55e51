// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.lock.LockLease;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalZooKeeper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.drivers.TracerDriver;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Locks of a ZooKeeper that crashes, of sessions that end, and of connections that break. */
final class ZooKeeperLockFailuresIT {
  private static final Duration PATIENCE = Patience.limit();

  /** Is renewed after a third of it, which is longer than anybody waits here. */
  private static final Duration LONG = Duration.ofSeconds(400);

  /** A client waits as long as a session for one connection, so these are shorter. */
  private static final Duration SHORTER = Duration.ofSeconds(30);

  private static final Duration LEASE = Duration.ofSeconds(20);

  private static final BrokerServer SERVER = LocalZooKeeper.startNew();

  private final FaultProxy cable = SERVER.proxied().orElseThrow().proxy();
  private final String behind = SERVER.proxied().orElseThrow().address();
  private final CuratorFramework client = Zoo.started(behind, Zoo.LONG);
  private final CuratorFramework otherClient = Zoo.started(SERVER.address(), Zoo.LONG);
  private final String realm = "failures-" + System.nanoTime();
  private final LeasedLocks locks = LeasedLocks.in(ZooKeeperLockLeases.in(client, realm), LONG);
  private final KeyLock others = LeasedLocks.in(ZooKeeperLockLeases.in(otherClient, realm), LONG);

  /** Locks would create it as a container, which the server removes while a test adds a node. */
  @BeforeAll
  static void createLastingRoot() throws Exception {
    try (CuratorFramework first = Zoo.started(SERVER.address(), Zoo.LONG)) {
      first.create().creatingParentsIfNeeded().forPath("/bowline/lock");
    }
  }

  @AfterAll
  static void end() {
    SERVER.close();
  }

  @AfterEach
  void close() {
    cable.forward();
    locks.close();
    others.close();
    client.close();
    otherClient.close();
  }

  private HeldLock taken(KeyLock from) throws InterruptedException {
    return from.take("u1", PATIENCE).orElseThrow();
  }

  private static ZooKeeper handle(CuratorFramework client) throws Exception {
    return client.getZookeeperClient().getZooKeeper();
  }

  @Test
  void aSessionThatEndsWhileALockIsHeldIsReportedAtOnce() throws Exception {
    HeldLock held = taken(locks);
    CountDownLatch lost = new CountDownLatch(1);
    held.onLost(lost::countDown);
    cable.freeze(); // or its client, thrown out by the other one, may throw that out before it ends
    end(handle(client));
    cable.forward();
    assertTrue(lost.await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS), "long before a renewal");
    assertFalse(held.isHeld());
    HeldLock next = taken(others);
    assertTrue(next.token() > held.token());
    held.close();
    assertTrue(next.isHeld());
    next.close();
    assertTrue(taken(locks).isHeld(), "the next session has locks again");
  }

  /** One that is closed before it is connected ends nothing. */
  private static void end(ZooKeeper session) throws Exception {
    CountDownLatch connected = new CountDownLatch(1);
    ZooKeeper same =
        new ZooKeeper(
            Zoo.connectString(SERVER.address()),
            60_000,
            _ -> connected.countDown(),
            session.getSessionId(),
            session.getSessionPasswd());
    assertTrue(connected.await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS));
    assertEquals(ZooKeeper.States.CONNECTED, same.getState());
    same.close();
  }

  @Test
  void aLockSurvivesARestartOfTheServer() throws Exception {
    try (CuratorFramework one = Zoo.started(SERVER.address(), SHORTER);
        CuratorFramework other = Zoo.started(SERVER.address(), SHORTER)) {
      ZooKeeperLockLeases leases = ZooKeeperLockLeases.in(one, realm);
      ZooKeeperLockLeases others = ZooKeeperLockLeases.in(other, realm);
      LockLease held = leases.take("u1", "one", LEASE).orElseThrow();
      SERVER.kill();
      SERVER.start();
      Zoo.until("it is renewed", () -> renewed(leases, held, LEASE));
      assertEquals(Optional.empty(), patiently(() -> others.take("u1", "other", LEASE)));
      leases.giveBack(held);
      assertTrue(others.take("u1", "other", LEASE).orElseThrow().token() > held.token());
    }
  }

  private static boolean renewed(ZooKeeperLockLeases leases, LockLease held, Duration length) {
    try {
      assertTrue(leases.renew(held, length));
      return true;
    } catch (ZooKeeperStoreException _) {
      return false;
    }
  }

  private static <T> T patiently(Callable<T> asking) {
    List<T> answers = new ArrayList<>();
    Zoo.until(
        "ZooKeeper answers",
        () -> {
          try {
            return answers.add(asking.call());
          } catch (ZooKeeperStoreException _) {
            return false;
          }
        });
    return answers.getFirst();
  }

  @Test
  void aConnectionThatBreaksLosesNothing() throws Exception {
    ZooKeeperLockLeases leases = ZooKeeperLockLeases.in(client, realm);
    var held = leases.take("u1", "one", LONG).orElseThrow();
    AtomicInteger over = new AtomicInteger();
    Runnable endOfTelling = leases.tellWhatIsOver(_ -> over.incrementAndGet());
    for (int i = 0; i < 3; i++) {
      cable.cutAll();
      Zoo.until("it is renewed", () -> renewed(leases, held, LONG));
    }
    assertEquals(0, over.get());
    endOfTelling.run();
    leases.giveBack(held);
  }

  @Test
  void anAcquireWithALostReplyLeavesNoLastingLock() throws Exception {
    taken(locks).close(); // so that its session, which continues, is there
    cable.dropAnswers();
    assertThrows(ZooKeeperStoreException.class, () -> locks.take("u2", Duration.ZERO));
    cable.cutAfterRequests();
    cable.forward();
    assertTrue(others.take("u2", PATIENCE).isPresent());
  }

  @Test
  void aNodeCreatedWithALostReplyIsRemovedWithinItsSession() throws Exception {
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm) + "/" + NodeNameEncoder.of("u1");
    otherClient.create().creatingParentsIfNeeded().forPath(place); // stays, though it is empty
    taken(locks).close();
    long before = handle(client).getSessionId();
    int changes = otherClient.checkExists().forPath(place).getCversion();
    cable.dropAnswers();
    LockNodeClient nodes = new LockNodeClient(client);
    assertThrows(
        ZooKeeperStoreException.class,
        () -> nodes.createEphemeral("Taking u1", place + "/late", "u1", LONG));
    assertTrue(otherClient.checkExists().forPath(place).getCversion() > changes, "it was made");
    cable.cutAfterRequests();
    cable.forward();
    assertTrue(others.take("u1", PATIENCE).isPresent(), "nobody holds it");
    assertEquals(before, handle(client).getSessionId(), "by the end of the session");
  }

  @Test
  void aReleaseWithoutAConnectionCompletesAfterTheReconnect() throws Exception {
    HeldLock held = taken(locks);
    long before = handle(client).getSessionId();
    cable.refuseConnections();
    cable.cutAll();
    Zoo.until("it is cut off", () -> !client.getZookeeperClient().isConnected());
    held.close();
    assertEquals(
        Optional.empty(), others.take("u1", Duration.ZERO), "its holder could not be notified");
    cable.acceptConnections();
    assertTrue(others.take("u1", PATIENCE).isPresent());
    assertEquals(before, handle(client).getSessionId());
  }

  /** Taking a lock needs three requests, and renewing it one. The session outlasts the test. */
  @ParameterizedTest(name = "request {0}")
  @ValueSource(ints = {1, 2, 3, 4})
  void aHolderThatIsCutOffAfterAnyRequestHoldsNothingBeyondItsLease(int requests) throws Exception {
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm) + "/" + NodeNameEncoder.of("u1");
    client.create().creatingParentsIfNeeded().forPath(place);
    AtomicInteger left = new AtomicInteger(requests);
    client
        .getZookeeperClient()
        .setTracerDriver(
            new TracerDriver() {
              @Override
              public void addTrace(String name, long time, TimeUnit unit) {
                if (name.endsWith("-Background") && left.decrementAndGet() == 0) {
                  cable.freeze();
                }
              }

              @Override
              public void addCount(String name, int increment) {}
            });
    Duration lease = Duration.ofMillis(300);
    ZooKeeperLockLeases lost = ZooKeeperLockLeases.in(client, realm);
    CompletableFuture<?> work =
        CompletableFuture.runAsync(
            () -> lost.renew(lost.take("u1", "lost", lease).orElseThrow(), lease));
    Patience.until("it is cut off", () -> left.get() <= 0, () -> work);
    assertEquals(requests == 1 ? 0 : 1, otherClient.getChildren().forPath(place).size());
    assertTrue(taken(others).isHeld());
  }

  @Test
  @Tag("long")
  void aSilentlyDroppedConnectionIsReplaced() {
    try (CuratorFramework brief = Zoo.started(behind, Duration.ofSeconds(6))) {
      ZooKeeperLockLeases leases = ZooKeeperLockLeases.in(brief, realm);
      Callable<Boolean> take =
          () -> leases.take("u" + UUID.randomUUID(), "one", Duration.ofSeconds(1)).isPresent();
      assertTrue(patiently(take));
      cable.freezePresent();
      assertTrue(patiently(take));
      cable.cutFrozen();
    }
  }
}
