// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The database servers that have answered a consumer lately. There are several if a load balancer
 * spreads the connections over a cluster. Confined to the polling thread. Pure.
 */
final class RecentServers {
  static final Duration MEMORY = Duration.ofMinutes(10);
  static final int MAX_SERVERS = 64;

  /** The server that answered last is at the end. */
  private final Map<String, Long> answerNanosByServer = new LinkedHashMap<>();

  private String lastServer = "";

  /**
   * Records an answer, and returns whether its server is new: neither the last one, nor one that
   * has answered within {@link #MEMORY}.
   */
  boolean recordAnswer(String server, long nowNanos) {
    Long before = answerNanosByServer.remove(server);
    boolean isKnown =
        server.equals(lastServer) || (before != null && nowNanos - before <= MEMORY.toNanos());
    lastServer = server;
    answerNanosByServer.put(server, nowNanos);
    if (answerNanosByServer.size() > MAX_SERVERS) {
      answerNanosByServer.remove(answerNanosByServer.keySet().iterator().next());
    }
    return !isKnown;
  }
}
