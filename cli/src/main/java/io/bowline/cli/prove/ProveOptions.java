// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove;

import io.bowline.cli.prove.check.GuaranteeChecker;
import io.bowline.cli.prove.service.ProofWorkload;
import io.bowline.cli.terminal.CommandOutput;
import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.transport.TopicSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The workload and the limits of a proof, as the user gave them. */
final class ProveOptions {
  private static final Duration MAX_DURATION = Duration.ofDays(14);

  @Option(
      names = "--duration",
      paramLabel = "SPAN",
      description = "How long messages are sent, 1m by default.")
  Duration duration = Duration.ofMinutes(1);

  @Option(names = "--rate", paramLabel = "N", description = "Messages per second, 200 by default.")
  int messagesPerSecond = 200;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description =
          "The number of keys: at least 2, and 1000 by default. A few of them get many messages.")
  int keyCount = 1_000;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      description = "The size of a body, 256 by default.")
  int bodyBytes = 256;

  @Option(
      names = "--members",
      paramLabel = "N",
      description = "The number of consumer processes, 3 by default.")
  int memberCount = 3;

  @Option(
      names = "--lanes",
      paramLabel = "N",
      description = "The lanes of the topic, 6 by default.")
  int lanes = 6;

  @Option(
      names = "--batch",
      paramLabel = "N",
      description = "The most messages in one call of a handler, 1 by default.")
  int batchSize = 1;

  @Option(
      names = "--prefix",
      paramLabel = "NAME",
      description = "What the names of its topics and groups begin with, bowline-prove by default.")
  String topicAndGroupPrefix = "bowline-prove";

  @Option(
      names = "--patience",
      paramLabel = "SPAN",
      description =
          "After sending: how long to wait without progress, or for a server; 2m by default, and"
              + " 20s after Ctrl-C.")
  private @Nullable Duration progressTimeout;

  @Option(
      names = "--out",
      paramLabel = "FOLDER",
      description =
          "A new or empty folder for the report, the ledger and the logs; by default named like the"
              + " topic.")
  @Nullable Path outputFolder;

  Duration progressTimeout(boolean interrupted) {
    return Objects.requireNonNullElse(progressTimeout, Duration.ofSeconds(interrupted ? 20 : 120));
  }

  ProofWorkload toWorkload(String runId) {
    return new ProofWorkload(
        topicAndGroupPrefix, runId, messagesPerSecond, keyCount, bodyBytes, lanes, batchSize);
  }

  void validate() {
    WrongUsage.requireWithin("--rate", messagesPerSecond, 1, 1_000_000);
    WrongUsage.requireWithin(
        "--keys", keyCount, ProofWorkload.SENDER_COUNT, GuaranteeChecker.MAX_KEYS);
    WrongUsage.requireWithin("--size", bodyBytes, 0, 16 << 20);
    WrongUsage.requireWithin("--members", memberCount, 1, 64);
    WrongUsage.requireWithin("--batch", batchSize, 1, 1_000);
    WrongUsage.requireWithin("--lanes", lanes, 1, TopicSpec.MAX_LANES);
    WrongUsage.requireWithin(
        "--duration in seconds", duration.toSeconds(), 1, MAX_DURATION.toSeconds());
    WrongUsage.requireWithin(
        "--patience in seconds", progressTimeout(false).toSeconds(), 1, MAX_DURATION.toSeconds());
    if (!topicAndGroupPrefix.matches("[A-Za-z0-9][\\w.-]{0,39}")) {
      throw new WrongUsage(
          "--prefix takes up to 40 letters, digits, dots, hyphens and underscores, and begins with"
              + " a letter or digit");
    }
    long most = Runtime.getRuntime().maxMemory() / 2 / GuaranteeChecker.HEAP_BYTES_PER_MESSAGE;
    if (messagesPerSecond * duration.toSeconds() > most) {
      throw new WrongUsage(
          "This heap can check %s messages, but %s would be sent. Lower --rate or --duration, or raise -Xmx in JDK_JAVA_OPTIONS"
              .formatted(most, messagesPerSecond * duration.toSeconds()));
    }
  }

  Map<String, @Nullable Object> toReportFields() {
    return CommandOutput.fields(
        "duration",
        Spans.shown(duration),
        "rate",
        messagesPerSecond,
        "keys",
        keyCount,
        "size",
        bodyBytes,
        "members",
        memberCount,
        "lanes",
        lanes,
        "batch",
        batchSize,
        "patience",
        Spans.shown(progressTimeout(false)));
  }
}
