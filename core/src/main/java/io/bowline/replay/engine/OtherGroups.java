// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.LogSafeText;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.TransportException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns that a replay also reaches the groups that did not fail. */
final class OtherGroups {
  private static final Logger log = LoggerFactory.getLogger(OtherGroups.class);
  private static final int MAX_WARNING_CHARS = 2_000;

  private OtherGroups() {}

  /** Logs and returns a warning for each topic that has, or may have, other groups. */
  static List<String> warnThatReplayReachesOthers(
      BrokerAdmin admin, Collection<String> topics, String group) {
    List<String> warnings =
        topics.stream()
            .flatMap(topic -> warningForTopic(admin, topic, group).stream())
            .map(warning -> LogSafeText.truncateAndEscape(warning, MAX_WARNING_CHARS))
            .toList();
    warnings.forEach(warning -> log.warn("{}", warning));
    return warnings;
  }

  private static Optional<String> warningForTopic(BrokerAdmin admin, String topic, String group) {
    String advice = "To spare them, leave out toAllGroups() or --all-groups";
    try {
      List<String> own = admin.spellings(group);
      List<String> others = admin.groups(topic).stream().filter(one -> !own.contains(one)).toList();
      return others.isEmpty()
          ? Optional.empty()
          : Optional.of(
              "This replay to %s also reaches the groups %s. %s".formatted(topic, others, advice));
    } catch (TransportException unlisted) {
      return Optional.of(
          "This replay to %s also reaches its other groups, if it has any. %s. %s"
              .formatted(topic, advice, unlisted.getMessage()));
    }
  }
}
