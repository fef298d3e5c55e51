// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.repair;

import io.bowline.cli.terminal.ExitStatus;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.Plural;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.OutboxLedger;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.repair.engine.RepairRefused;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The outbox that an operator has named, with its parked keys. A check that fails throws an {@link
 * IllegalStateException} whose message is for the operator. Thread-safe.
 */
public final class NamedOutbox {
  /**
   * The most rows that one search reads. Confirmed messages that a relay has not deleted yet may
   * precede the refused one.
   */
  private static final int MAX_SEARCHED_ROWS = 1_000;

  private static final long MAX_SEARCHED_BYTES = 16 << 20;

  private final Outboxes outboxes;
  private final OutboxStore outbox;
  private final String name;

  /** How the source of a tenant's outbox ends, such as {@code -north}; empty for no tenant. */
  private final String sourceSuffix;

  private volatile @Nullable List<String> cachedSources;

  /**
   * Opens an outbox, without using it yet.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public NamedOutbox(Outboxes outboxes, String name) {
    this(outboxes, name, "");
  }

  private NamedOutbox(Outboxes outboxes, String name, String sourceSuffix) {
    this.sourceSuffix = sourceSuffix;
    this.outboxes = outboxes;
    this.outbox = outboxes.open(name, null);
    this.name = name;
  }

  /**
   * Opens an outbox by its own name, or by the name that metrics and alerts show for a tenant's
   * outbox: {@code shop/north} is outbox {@code shop} in the database of {@code north}. An outbox
   * that has the whole name comes first. Fails if the key numbers are those of another tenant.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public static NamedOutbox find(Outboxes outboxes, String shownName) {
    String name =
        !shownName.contains("/")
            ? shownName
            : outboxes.names(MAX_SEARCHED_ROWS).stream()
                .filter(known -> (shownName + "/").startsWith(known + "/"))
                .max(Comparator.comparingInt(String::length))
                .orElse(shownName);
    if (name.equals(shownName)) {
      return new NamedOutbox(outboxes, name);
    }
    String tenant = shownName.substring(name.length() + 1);
    NamedOutbox repair = new NamedOutbox(outboxes, name, "-" + tenant);
    List<String> sources = repair.sources();
    if (!sources.isEmpty() && sources.stream().noneMatch(repair::mayBeOwnSource)) {
      throw new IllegalStateException(
          "This does not look like the database of %s: its key numbers are those of %s. Check the address and the name. To use its outbox all the same, write %s"
              .formatted(tenant, LogSafeText.formatList(sources), name));
    }
    return repair;
  }

  /** The name under which the database has the outbox. */
  public String name() {
    return name;
  }

  private List<String> sources() {
    List<String> sources = cachedSources;
    if (sources == null) {
      sources = outboxes.keySequenceSources().stream().sorted().toList();
      cachedSources = sources;
    }
    return sources;
  }

  /** The sources of key numbers in its database, without those of other tenants. */
  List<String> ownSources() {
    return sources().stream().filter(this::mayBeOwnSource).toList();
  }

  boolean mayBeOwnSource(String source) {
    return source.endsWith(sourceSuffix);
  }

  /** The error text for an outbox that the database does not have, as after a misspelled name. */
  public static String unknown(String outbox) {
    return "There is no outbox %s in this database: check the name".formatted(outbox);
  }

  /** Returns the outbox, and fails if the database has no trace of it. */
  public OutboxStore store() {
    if (!outboxes.has(name)) {
      throw new IllegalStateException(unknown(name));
    }
    return outbox;
  }

  /** Returns the key that is parked under this token, and fails if there is none. */
  public Parked parked(String token) {
    return store()
        .findParked(token)
        .orElseThrow(() ->
            new IllegalStateException(
                "Nothing is parked under %s in outbox %s: see bowline outbox list"
                    .formatted(token, name)));
  }

  /** The first messages of a parked key: up to 1,000, or about 16 MiB. */
  public Messages messages(Parked key) {
    List<Message> first =
        outbox.parkedRows(key.token(), MAX_SEARCHED_ROWS, MAX_SEARCHED_BYTES).stream()
            .map(OutboxRow::message)
            .toList();
    long bytes = first.stream().mapToLong(message -> message.body().length).sum();
    return new Messages(first, first.size() < MAX_SEARCHED_ROWS && bytes < MAX_SEARCHED_BYTES);
  }

  /**
   * Messages of a parked key, in their order.
   *
   * @param first the first ones
   * @param complete whether there are no others
   */
  public record Messages(List<Message> first, boolean complete) {
    /** Returns the message with this id, and fails if there is none. */
    public Message withId(String id) {
      return first.stream()
          .filter(message -> message.id().equals(Optional.of(id)))
          .findFirst()
          .orElseThrow(() ->
              new IllegalStateException(
                  "Message %s is no longer parked: see bowline outbox show".formatted(id)));
    }
  }

  /** Whether a key has no numbers, or this source has a counter for it. */
  public boolean canContinueKeyNumbers(Parked key, @Nullable String source) {
    return outboxes.canContinueKeyNumbers(name, key.token(), source);
  }

  /**
   * Opens the outbox with a source of key numbers, or with none.
   *
   * @throws IllegalArgumentException if the source is invalid
   */
  public OutboxStore open(@Nullable String source) {
    return outboxes.open(name, source);
  }

  Outboxes outboxes() {
    return outboxes;
  }

  /**
   * Has a relay send kept messages to every group again, logs that, and returns their number.
   *
   * @param ids at least one, in the order of their sending
   * @throws RepairRefused if the database refuses the first, as for a missing right
   */
  public int resendToAllGroups(String topic, List<String> ids, String operator) {
    OutboxLedger kept = outboxes.sentLedger(name, null);
    int resent;
    try { // The first goes alone, so that its refusal proves that nothing was resent.
      resent = kept.resend(topic, ids.subList(0, 1)).resent().size();
    } catch (JdbcStoreException | UnreadableTable failure) {
      throw ExitStatus.of(failure) == ExitStatus.UNREACHABLE
          ? failure
          : new RepairRefused("Nothing is resent. " + failure.getMessage(), failure);
    }
    try {
      for (int first = 1; first < ids.size(); first += OutboxLedger.MOST_AT_ONCE) {
        int last = Math.min(ids.size(), first + OutboxLedger.MOST_AT_ONCE);
        resent += kept.resend(topic, ids.subList(first, last)).resent().size();
      }
      return resent;
    } finally {
      new Operator(operator, false)
          .log(
              "resent %s of outbox %s to every group of %s"
                  .formatted(Plural.of(resent, "message"), name, topic));
    }
  }
}
