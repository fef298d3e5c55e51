// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Map;

/**
 * The groups of many topics, which are asked for together. If the broker refuses that, each topic
 * is asked for alone, so that a refusal hides only its own groups. Thread-safe.
 */
public final class GroupsOfTopics {
  private final BrokerAdmin admin;
  private final Map<String, List<String>> knownGroups;

  private GroupsOfTopics(BrokerAdmin admin, Map<String, List<String>> knownGroups) {
    this.admin = admin;
    this.knownGroups = knownGroups;
  }

  /**
   * Asks for the groups of these topics.
   *
   * @throws TransportException if the broker does not answer
   */
  public static GroupsOfTopics read(BrokerAdmin admin, List<String> topics) {
    try {
      return new GroupsOfTopics(admin, admin.groupsByTopic(topics));
    } catch (TransportException | IllegalArgumentException failure) {
      if (failure instanceof TransportException broker && broker.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      return new GroupsOfTopics(admin, Map.of());
    }
  }

  /** The groups of one topic. Fails as {@link BrokerAdmin#groups}. */
  public List<String> of(String topic) {
    List<String> known = knownGroups.get(topic);
    return known == null ? admin.groups(topic) : known;
  }
}
