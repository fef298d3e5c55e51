// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.TypedTime;
import io.bowline.replay.ReplayBuilder;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select dead letters. All that are given must match. */
public final class DeadLetterFilterOptions {
  @Option(names = "--id", paramLabel = "ID", description = "Selects this id; may be repeated.")
  private Set<String> ids = new LinkedHashSet<>();

  @Option(names = "--key", paramLabel = "KEY", description = "Selects this key.")
  private @Nullable String key;

  @Option(
      names = "--cause",
      paramLabel = "CAUSE",
      description = "Selects a cause of the summary, or the class of an exception.")
  private @Nullable String cause;

  @Option(names = "--reason", paramLabel = "TEXT", description = "Selects reasons with this text.")
  private @Nullable String reason;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Selects those that failed since 2026-03-01T12:00Z, or since 2h ago with 2h.")
  private @Nullable TypedTime since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Selects those that failed before this time.")
  private @Nullable TypedTime until;

  @Option(names = "--topic", paramLabel = "TOPIC", description = "Selects this original topic.")
  private @Nullable String topic;

  public Set<String> ids() {
    return ids;
  }

  /**
   * Checks that a command which changes letters got either a selection or {@code --all}, and that
   * its times have zones.
   */
  public void validateForChange(boolean hasAllOption) {
    Stream.of(since, until)
        .filter(Objects::nonNull)
        .forEach(time -> WrongUsage.wrapIllegalArgument(time::requireZone));
    boolean selects =
        !ids.isEmpty()
            || Stream.of(key, cause, reason, since, until, topic).anyMatch(Objects::nonNull);
    if (selects == hasAllOption) {
      throw new WrongUsage(
          "Give either --all, or some of --id, --key, --cause, --reason, --since, --until and"
              + " --topic");
    }
  }

  public ReplayBuilder applyTo(ReplayBuilder letters) {
    if (since != null && until != null && !since.instant().isBefore(until.instant())) {
      throw new WrongUsage(
          "--since %s is not before --until %s".formatted(since.instant(), until.instant()));
    }
    if (!ids.isEmpty()) {
      letters.ids(ids);
    }
    Optional.ofNullable(key).ifPresent(letters::key);
    Optional.ofNullable(cause).ifPresent(letters::cause);
    Optional.ofNullable(reason).ifPresent(letters::reason);
    Optional.ofNullable(since).map(TypedTime::instant).ifPresent(letters::since);
    Optional.ofNullable(until).map(TypedTime::instant).ifPresent(letters::until);
    Optional.ofNullable(topic).ifPresent(letters::topic);
    return letters;
  }
}
