// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Check;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.engine.connect.TopicOrBrokerConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Who has chosen the limits of a topic whose messages wait for a replay. Pure. */
public final class DeadLetterRetention {
  public static final String TIME_SETTING = "retention.ms";
  public static final String SIZE_SETTING = "retention.bytes";
  public static final long NO_LIMIT = -1;
  private static final List<String> SETTINGS = List.of(TIME_SETTING, SIZE_SETTING);

  private DeadLetterRetention() {}

  /**
   * Whether the topic is known to have no retention of the user's: it inherits both limits, or has
   * both lifted, as Bowline creates it.
   */
  public static boolean isLeftToBowline(TopicOrBrokerConfig settings) {
    return SETTINGS.stream()
            .allMatch(name -> settings.number(name).isPresent() && !settings.isSetForTopic(name))
        || SETTINGS.stream()
            .allMatch(name ->
                settings.isSetForTopic(name) && settings.number(name).orElse(0L) == NO_LIMIT);
  }

  /**
   * The time after which messages are deleted, if it is set for the topic itself. That of the
   * original topic does not count, since Bowline copies it where a cluster allows no longer one.
   */
  public static Optional<Duration> findChosenTime(
      TopicOrBrokerConfig settings, TopicOrBrokerConfig ofOriginal) {
    return KafkaTopicChecks.retentionOf(settings)
        .value()
        .filter(_ -> settings.isSetForTopic(TIME_SETTING))
        .filter(_ -> !settings.number(TIME_SETTING).equals(ofOriginal.number(TIME_SETTING)))
        .filter(time -> time.compareTo(TopicAudit.FOR_EVER) < 0);
  }

  static Optional<Finding> findInheritedLimit(
      Check check, String topic, TopicOrBrokerConfig settings) {
    List<String> inherited =
        SETTINGS.stream().filter(name -> !settings.isSetForTopic(name)).toList();
    List<String> limits =
        inherited.stream().filter(name -> settings.number(name).orElse(NO_LIMIT) >= 0).toList();
    if (limits.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        check.fail(
            join(limits, ", ", name -> name + " " + settings.text(name).orElseThrow())
                + ", inherited from the broker",
            "Messages wait there without a consumer, and are deleted although nobody replayed"
                + " them.",
            "kafka-configs.sh --bootstrap-server … --alter --topic %s --add-config %s"
                .formatted(topic, join(inherited, ",", name -> name + "=" + NO_LIMIT))));
  }

  private static String join(List<String> names, String separator, Function<String, String> text) {
    return names.stream().map(text).collect(Collectors.joining(separator));
  }
}
