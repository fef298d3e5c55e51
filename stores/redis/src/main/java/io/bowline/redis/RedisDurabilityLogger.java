// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each way in which the servers of a deployment may lose data, once. Thread-safe. */
final class RedisDurabilityLogger {
  private static final Logger log = LoggerFactory.getLogger(RedisAccess.class);

  private final Set<String> loggedWarnings = ConcurrentHashMap.newKeySet();

  /**
   * Logs each new risk of data loss in a server's answer to {@code INFO}. The answer is empty if
   * the command is forbidden.
   */
  void logNewRisks(String info) {
    for (String finding : RedisDurabilityCheck.findDataLossRisks(info)) {
      if (loggedWarnings.add(finding)) {
        log.warn("Redis may lose data of Bowline: {}", finding);
      }
    }
  }
}
