// SPDX-License-Identifier: Apache-2.0
package io.bowline.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.lock.HeldLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.lock.LockLease;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What is particular to ZooKeeper about locks, on a real one. */
final class ZooKeeperLockLeasesIT {
  private static final Duration LEASE = Duration.ofSeconds(20);

  private final String address = Servers.zooKeeper().address();
  private final String realm = "locks-" + UUID.randomUUID();
  private final CuratorFramework client = Zoo.started(address, Duration.ofSeconds(60));
  private final ZooKeeperLockLeases leases = ZooKeeperLockLeases.in(client, realm);

  @AfterEach
  void close() {
    client.close();
  }

  private static Optional<LockLease> taken(ZooKeeperLockLeases leases, Duration length) {
    return leases.take("u1", UUID.randomUUID().toString(), length);
  }

  private LockLease taken() {
    return taken(leases, LEASE).orElseThrow();
  }

  private List<String> nodes(String place) throws Exception {
    return client.checkExists().forPath(place) == null
        ? List.of()
        : client.getChildren().forPath(place);
  }

  @Test
  void aLeaseThatASessionCannotBearIsRefusedWithTheArithmetic() {
    IllegalStateException refused =
        assertThrows(IllegalStateException.class, () -> taken(leases, Duration.ofSeconds(41)));
    String said = String.valueOf(refused.getMessage());
    assertTrue(said.contains("a lease of 41000 ms needs a session of 61500 ms"), said);
    assertTrue(said.contains("has 60000 ms"), said);
    assertTrue(said.contains("at most 40000 ms"), said);
    assertTrue(taken(leases, Duration.ofSeconds(40)).isPresent());
  }

  @Test
  void aFailedRequestEscapesTheNameOfTheLock() {
    Exception failure =
        assertThrows(
            IllegalStateException.class,
            () -> leases.take("anna\nERROR", "owner", Duration.ofSeconds(41)));
    assertTrue(failure.toString().contains("anna\\x0aERROR"), failure::toString);
  }

  @Test
  void aFreeNameLeavesNoNodeAndTokensStillGrow() throws Exception {
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm);
    LockLease first = taken();
    assertEquals(List.of(NodeNameEncoder.of("u1")), nodes(place));
    leases.giveBack(first);
    Zoo.until("the server removed the name", () -> nodes(place).isEmpty());
    LockLease second = taken();
    assertTrue(second.token() > first.token(), () -> second + " after " + first);
  }

  @Test
  void tokensGrowFromOneSessionToTheNextToo() {
    LockLease first = taken();
    leases.giveBack(first);
    try (CuratorFramework other = Zoo.started(address, Duration.ofSeconds(60))) {
      LockLease second = taken(ZooKeeperLockLeases.in(other, realm), LEASE).orElseThrow();
      assertTrue(second.token() > first.token(), () -> second + " after " + first);
    }
    LockLease third = taken();
    assertTrue(third.token() > first.token(), "its session ended with its client");
  }

  @Test
  void askingForAHeldLockWritesNothing() throws Exception {
    LockLease held = taken();
    for (int i = 0; i < 10; i++) {
      assertEquals(Optional.empty(), taken(leases, LEASE));
    }
    leases.giveBack(held);
    LockLease next = taken();
    assertTrue(next.token() - held.token() < 10, () -> next + " after " + held);
  }

  @Test
  void aRenewalIsAWriteSinceAServerWithoutALeaderStillAnswersReads() {
    LockLease held = taken();
    for (int i = 0; i < 20; i++) {
      assertTrue(leases.renew(held, LEASE));
    }
    leases.giveBack(held);
    LockLease next = taken();
    assertTrue(next.token() - held.token() > 20, () -> next + " after " + held);
  }

  @Test
  void aManuallyDeletedNodeIsNotRenewed() throws Exception {
    LockLease held = taken();
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm) + "/" + NodeNameEncoder.of("u1");
    client.delete().forPath(place + "/" + nodes(place).getFirst());
    LockLease next = taken();
    assertFalse(leases.renew(held, LEASE));
    leases.giveBack(held);
    assertTrue(leases.renew(next, LEASE), "the first freed the next holder's lock");
  }

  @Test
  void itIsTheUsersClientWithItsNamespaceItsLoginAndItsAcls() throws Exception {
    ACLProvider mine =
        new ACLProvider() {
          @Override
          public List<ACL> getDefaultAcl() {
            return ZooDefs.Ids.CREATOR_ALL_ACL;
          }

          @Override
          public List<ACL> getAclForPath(String path) {
            return ZooDefs.Ids.CREATOR_ALL_ACL;
          }
        };
    String space = "space-" + UUID.randomUUID();
    try (CuratorFramework secured =
        Zoo.client(address, Duration.ofSeconds(60))
            .namespace(space)
            .authorization("digest", "beans:hidden".getBytes(UTF_8))
            .aclProvider(mine)
            .build()) {
      secured.start();
      LockLease held = taken(ZooKeeperLockLeases.in(secured, realm), LEASE).orElseThrow();
      assertNotNull(secured.checkExists().forPath("/bowline"));
      assertThrows(
          KeeperException.NoAuthException.class,
          () -> client.checkExists().forPath("/" + space + "/bowline"));
      CuratorFramework stranger = client.usingNamespace(space);
      ZooKeeperStoreException refused =
          assertThrows(
              ZooKeeperStoreException.class,
              () -> taken(ZooKeeperLockLeases.in(stranger, realm), LEASE));
      assertTrue(String.valueOf(refused.getMessage()).contains("NOAUTH"), refused.toString());
      assertTrue(ZooKeeperLockLeases.in(client, realm).take("u1", "o", LEASE).isPresent());
      assertFalse(refused.toString().contains("hidden"));
      assertTrue(held.token() > 0);
    }
  }

  @Test
  void aChrootThatIsNotThereIsAskedAfter() {
    try (CuratorFramework lost = Zoo.started(address + "/nowhere", Duration.ofSeconds(60))) {
      ZooKeeperStoreException refused =
          assertThrows(
              ZooKeeperStoreException.class,
              () -> taken(ZooKeeperLockLeases.in(lost, realm), LEASE));
      assertTrue(String.valueOf(refused.getMessage()).contains("chroot"), refused.toString());
    }
  }

  @Test
  void aRenewalStartsTheLeaseAgainWithItsOwnLength() {
    LockLease held = taken(leases, Duration.ofMillis(1)).orElseThrow();
    for (int i = 0; i < 10; i++) {
      assertEquals(Optional.empty(), taken(leases, LEASE));
      assertTrue(leases.renew(held, LEASE));
      assertEquals(Optional.empty(), taken(leases, Duration.ofMillis(1)));
    }
  }

  @Test
  void aRenewalAtTheLastMomentKeepsTheNode() throws Exception {
    LockLease held = taken();
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm) + "/" + NodeNameEncoder.of("u1");
    String path = place + "/" + nodes(place).getFirst();
    LockNodeClient other = new LockNodeClient(client);
    LockNodeClient.Renewal seen = other.readLastRenewal("Reading", path).orElseThrow();
    assertTrue(leases.renew(held, LEASE));
    assertFalse(other.deleteUnlessRenewed("Expiring", path, seen));
  }

  /** Earlier versions wrote only the name of the lock, which may begin like a lease. */
  @Test
  void aNodeThatStatesNoLeaseNeverExpires() throws Exception {
    taken(); // keeps the parents of the node, which the server removes while they are empty
    String name = "0 beans";
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm) + "/" + NodeNameEncoder.of(name);
    client
        .create()
        .creatingParentsIfNeeded()
        .forPath(place + "/" + UUID.randomUUID(), name.getBytes(UTF_8));
    assertEquals(Optional.empty(), leases.take(name, "first", LEASE));
    assertEquals(Optional.empty(), leases.take(name, "second", LEASE));
  }

  @Test
  void fiftyUsersOfLocksShareTheCallersSessionAndLeaveItOpen() throws Exception {
    String place = "/bowline/lock/" + NodeNameEncoder.of(realm) + "/" + NodeNameEncoder.of("u1");
    client.create().creatingParentsIfNeeded().withMode(CreateMode.EPHEMERAL).forPath("/" + realm);
    long session = client.checkExists().forPath("/" + realm).getEphemeralOwner();
    for (int i = 0; i < 50; i++) {
      try (LeasedLocks locks = LeasedLocks.in(ZooKeeperLockLeases.in(client, realm), LEASE)) {
        HeldLock held = locks.take("u1", Patience.limit()).orElseThrow();
        assertEquals(
            session,
            client
                .checkExists()
                .forPath(place + "/" + nodes(place).getFirst())
                .getEphemeralOwner());
        held.close();
      }
    }
    assertNotNull(client.checkExists().forPath("/" + realm));
  }

  /** Curator asks for the ACL of a parent between finding its own parent and creating it. */
  @Test
  void aParentThatIsDeletedWhileALockIsTakenIsCreatedAgain() {
    String parent = "/bowline/lock/" + NodeNameEncoder.of(realm);
    AtomicBoolean deleted = new AtomicBoolean();
    ACLProvider deleting =
        new ACLProvider() {
          @Override
          public List<ACL> getDefaultAcl() {
            return ZooDefs.Ids.OPEN_ACL_UNSAFE;
          }

          @Override
          public List<ACL> getAclForPath(String path) {
            if (path.equals(parent + "/" + NodeNameEncoder.of("u1")) && !deleted.getAndSet(true)) {
              assertDoesNotThrow(() -> client.delete().forPath(parent));
            }
            return getDefaultAcl();
          }
        };
    try (CuratorFramework racing =
        Zoo.client(address, Duration.ofSeconds(60)).aclProvider(deleting).build()) {
      racing.start();
      assertTrue(taken(ZooKeeperLockLeases.in(racing, realm), LEASE).isPresent());
      assertTrue(deleted.get());
    }
  }
}
