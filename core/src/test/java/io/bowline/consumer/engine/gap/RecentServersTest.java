// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class RecentServersTest {
  private static final long MEMORY = RecentServers.MEMORY.toNanos();

  private final RecentServers servers = new RecentServers();

  @Test
  void theLastServerIsKnownAfterAnyTime() {
    assertTrue(servers.recordAnswer("a", 0));
    assertFalse(servers.recordAnswer("a", 100 * MEMORY));
  }

  @Test
  void serversThatTakeTurnsAreNewOnlyOnce() {
    assertTrue(servers.recordAnswer("a", 0));
    assertTrue(servers.recordAnswer("b", 0));
    for (int turn = 1; turn < 5; turn++) {
      assertFalse(servers.recordAnswer("a", turn * MEMORY));
      assertFalse(servers.recordAnswer("b", turn * MEMORY));
    }
  }

  @Test
  void aServerThatReturnsLateIsNewAlsoAfterAnIdlePeriod() {
    assertTrue(servers.recordAnswer("a", 0));
    assertTrue(servers.recordAnswer("b", 1));
    assertTrue(servers.recordAnswer("a", MEMORY + 1));
  }

  @Test
  void theOldestOfTooManyServersIsForgotten() {
    for (int i = 0; i <= RecentServers.MAX_SERVERS; i++) {
      assertTrue(servers.recordAnswer("server-" + i, 0));
    }
    assertFalse(servers.recordAnswer("server-1", 0));
    assertTrue(servers.recordAnswer("server-0", 0));
  }
}
