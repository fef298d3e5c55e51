// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.topics;

import io.bowline.audit.Audited;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that describe how services use the audited topics. */
final class TopicUsageOptions {
  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "A group that must not miss messages; may be repeated.")
  private List<String> groups = new ArrayList<>();

  @Option(
      names = "--dead-letters",
      paramLabel = "TOPIC",
      description = "Their dead-letter topic, which must be as safe.")
  private @Nullable String deadLetterTopic;

  @Option(
      names = "--parking",
      paramLabel = "TOPIC",
      description = "The topic for shed messages, which must be as safe.")
  private @Nullable String parkingTopic;

  @Option(
      names = "--dedupe-window",
      paramLabel = "SPAN",
      description = "How long consumers remember processed messages.")
  private @Nullable Duration dedupeWindow;

  @Option(
      names = "--keeps-sent",
      paramLabel = "SPAN",
      description = "How long the outbox keeps sent messages.")
  private @Nullable Duration sentRetention;

  Audited toAudited(String topic) {
    return new Audited(
        topic,
        groups,
        Optional.ofNullable(deadLetterTopic),
        Optional.ofNullable(parkingTopic),
        Optional.ofNullable(dedupeWindow),
        Optional.ofNullable(sentRetention));
  }
}
