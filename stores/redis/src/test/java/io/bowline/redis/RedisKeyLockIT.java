// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.testkit.KeyLockConformance;
import io.bowline.testkit.SeverableLeases;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Locks lent by a real Redis. */
final class RedisKeyLockIT extends KeyLockConformance {
  @AutoClose private static RedisAccess redis;

  @BeforeAll
  static void connect() {
    redis = SharedRedis.connect();
  }

  @Override
  protected Opened open(String realm, Duration lease) {
    return SeverableLeases.process(RedisLockLeases.in(redis, realm), lease);
  }

  @Test
  void anInterruptedThreadReleasesItsLocks() throws InterruptedException {
    try (KeyLock locks =
        LeasedLocks.in(RedisLockLeases.in(redis, "interrupted-" + UUID.randomUUID()))) {
      for (int i = 0; i < 200; i++) {
        HeldLock lock = locks.take("anna", LeasedLocks.DEFAULT_LEASE.dividedBy(2)).orElseThrow();
        Thread.currentThread().interrupt();
        lock.close();
        assertTrue(Thread.interrupted());
      }
    }
  }

  @Test
  void aFailedRequestEscapesTheNameOfTheLock() {
    RedisAccess closed = SharedRedis.connect();
    RedisLockLeases leases = RedisLockLeases.in(closed, "closed");
    closed.close();
    Exception failure =
        assertThrows(
            RedisStoreException.class,
            () -> leases.take("anna\nERROR", "owner", LeasedLocks.DEFAULT_LEASE));
    assertTrue(failure.toString().contains("anna\\x0aERROR"), failure::toString);
  }
}
