// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.command;

import io.bowline.cli.terminal.WrongUsage;
import io.bowline.cli.text.Spans;
import io.bowline.replay.ReplayBuilder;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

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
      converter = TimeConverter.class,
      description = "Selects those that failed since 2026-03-01T12:00Z, or since 2h ago with 2h.")
  private @Nullable Instant since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description = "Selects those that failed before this time.")
  private @Nullable Instant until;

  @Option(names = "--topic", paramLabel = "TOPIC", description = "Selects this original topic.")
  private @Nullable String topic;

  /**
   * Parses a timestamp with a UTC offset, or a duration such as {@code 2h} that means so long ago.
   */
  public static final class TimeConverter implements ITypeConverter<Instant> {
    @Override
    public Instant convert(String text) {
      try {
        // A duration needs its unit here, because a bare number could mean a year, or seconds
        // since 1970.
        return text.matches("[0-9]+[a-z]+")
            ? Instant.now().minus(Spans.parse(text))
            : OffsetDateTime.parse(text).toInstant();
      } catch (DateTimeParseException wrong) {
        throw new TypeConversionException(
            "'" + text + "' is not a time: write it like 2026-03-01T12:00Z, or 2h for 2 hours ago");
      }
    }
  }

  public Set<String> ids() {
    return ids;
  }

  /** Checks that a command which changes letters got either a selection or {@code --all}. */
  public void requireSelectionOrAll(boolean hasAllOption) {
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
    if (since != null && until != null && !since.isBefore(until)) {
      throw new WrongUsage("--since %s is not before --until %s".formatted(since, until));
    }
    if (!ids.isEmpty()) {
      letters.ids(ids);
    }
    Optional.ofNullable(key).ifPresent(letters::key);
    Optional.ofNullable(cause).ifPresent(letters::cause);
    Optional.ofNullable(reason).ifPresent(letters::reason);
    Optional.ofNullable(since).ifPresent(letters::since);
    Optional.ofNullable(until).ifPresent(letters::until);
    Optional.ofNullable(topic).ifPresent(letters::topic);
    return letters;
  }
}
