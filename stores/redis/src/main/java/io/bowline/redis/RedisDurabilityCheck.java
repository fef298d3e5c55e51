// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads from {@code INFO} whether a Redis may lose data. Pure. */
final class RedisDurabilityCheck {
  private RedisDurabilityCheck() {}

  /**
   * The warnings to log, each with what to do.
   *
   * @param info the answer to {@code INFO}; empty if the command is forbidden
   */
  static List<String> findDataLossRisks(String info) {
    Map<String, String> facts = parseInfo(info);
    List<String> findings = new ArrayList<>();
    String policy = facts.getOrDefault("maxmemory_policy", "");
    if (policy.isEmpty()) {
      findings.add("it does not report what it does when its memory is full: UNVERIFIABLE");
    } else if (!policy.equals("noeviction")) {
      findings.add(
          "maxmemory-policy is "
              + policy
              + ", so that it deletes keys when its memory is full: set noeviction");
    }
    String log = facts.getOrDefault("aof_enabled", "");
    if (log.isEmpty()) {
      findings.add("it does not report whether it writes to disk: UNVERIFIABLE");
    } else if (!log.equals("1")) {
      findings.add(
          "appendonly is no, so that a crash loses everything since the last snapshot: set"
              + " appendonly yes");
    }
    return findings;
  }

  private static Map<String, String> parseInfo(String info) {
    Map<String, String> facts = new HashMap<>();
    info.lines()
        .map(line -> line.split(":", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> facts.put(pair[0].strip(), pair[1].strip()));
    return facts;
  }
}
