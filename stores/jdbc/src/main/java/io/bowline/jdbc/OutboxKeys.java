// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.Internal;
import io.bowline.engine.Names;
import io.bowline.engine.store.StoredNameCheck;
import io.bowline.jdbc.engine.outbox.OutboxLeaseRows;
import io.bowline.jdbc.engine.outbox.OutboxRows;
import io.bowline.jdbc.engine.outbox.OutboxSearch;
import io.bowline.jdbc.engine.outbox.OutboxTables;
import io.bowline.jdbc.engine.outbox.ParkedKeyBatch;
import io.bowline.jdbc.engine.outbox.ParkedKeyRows;
import io.bowline.jdbc.engine.outbox.ParkedMessageRows;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.SqlInClause;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Lets an operator park keys of an outbox, for example while the cause of bad messages is being
 * fixed. {@link JdbcOutbox#parked} lists them together with the keys whose messages the broker
 * refused, and {@link JdbcOutbox#unpark} lets them continue. Thread-safe.
 */
public final class OutboxKeys {
  private final JdbcTransactionRunner transactions;
  private final String outboxName;

  private OutboxKeys(DataSource database, String outboxName) {
    this.transactions =
        new JdbcTransactionRunner(
            database, OutboxTables.PENDING_MESSAGES, OutboxTables.PARKED_KEYS);
    this.outboxName = StoredNameCheck.requireValid("an outbox", outboxName);
  }

  /**
   * The keys of an outbox, in a database that is not used before the first call.
   *
   * @throws IllegalArgumentException as {@link JdbcOutbox#in}
   */
  public static OutboxKeys in(DataSource database, String name) {
    return new OutboxKeys(Objects.requireNonNull(database), name);
  }

  /**
   * The first names of the outboxes in a database that are {@linkplain #known known}, sorted.
   *
   * @throws JdbcStoreException if the database fails
   */
  public static List<String> outboxes(DataSource database, int maxNames) {
    return new JdbcTransactionRunner(
            database, OutboxTables.PENDING_MESSAGES, OutboxTables.PARKED_KEYS)
        .run("Listing the outboxes", t -> OutboxSearch.listOutboxNames(t, maxNames));
  }

  /**
   * Lists the first names of the outboxes that have scheduled messages.
   *
   * @hidden for the command line
   */
  @Internal
  public static List<String> schedulingOutboxes(DataSource database, int maxNames) {
    return new JdbcTransactionRunner(database, OutboxTables.SCHEDULED)
        .run(
            "Listing the outboxes with scheduled messages",
            t -> OutboxSearch.listOutboxNames(t, List.of(OutboxTables.SCHEDULED), maxNames));
  }

  /**
   * Parks a key: relays read none of its messages, including later ones, until it is unparked.
   * Messages that a relay has read before are still sent. If that relay ends at the same moment,
   * such a message may be sent again after the unparking.
   *
   * @param reason who parks it and why, for other operators
   * @return false, and nothing is changed, if it is parked already
   * @throws JdbcStoreException if the database fails
   * @throws IllegalArgumentException if the topic or the reason is blank
   */
  public boolean park(String topic, String key, String reason) {
    Names.required("topic", topic);
    Names.required("reason", reason);
    Objects.requireNonNull(key);
    return transactions.run(
        "Parking a key of outbox " + outboxName,
        t -> new ParkedKeyRows(t, outboxName).park(topic, key, reason));
  }

  /**
   * Unparks those of these keys whose messages need no new key numbers, many in one transaction.
   *
   * @param dryRun whether to change nothing
   * @return the tokens of the unparked keys
   * @hidden for the command line, which unparks the others one by one
   */
  @Internal
  public Set<String> unparkWithoutRenumbering(List<String> tokens, boolean dryRun) {
    Set<String> unparked = new HashSet<>();
    SqlInClause.partition(tokens, ParkedKeyBatch.MAX_KEYS)
        .forEach(some -> unparkOrSplit(some, dryRun, unparked));
    return unparked;
  }

  private void unparkOrSplit(List<String> tokens, boolean dryRun, Set<String> unparked) {
    Optional<Set<String>> done =
        transactions.run(
            "Unparking in outbox " + outboxName,
            t -> new ParkedKeyBatch(t, outboxName).unparkKeys(tokens, dryRun));
    done.ifPresent(unparked::addAll);
    if (done.isEmpty() && tokens.size() > 1) {
      SqlInClause.partition(tokens, (tokens.size() + 1) / 2)
          .forEach(half -> unparkOrSplit(half, dryRun, unparked));
    }
  }

  /**
   * Whether an outbox of this name exists: it has a message or a parked key, or a relay has used
   * it. If not, the name may be misspelled.
   *
   * @throws JdbcStoreException if the database fails
   */
  public boolean known() {
    return transactions.run(
        "Looking for outbox " + outboxName,
        t ->
            new OutboxLeaseRows(t, outboxName).hasLanes()
                || new OutboxRows(t, outboxName).countUpTo(1) > 0
                || !new ParkedKeyRows(t, outboxName).listParked(1).isEmpty());
  }

  /**
   * Lists the relays that are registered for the outbox.
   *
   * @hidden for the command line
   */
  @Internal
  @SuppressWarnings("exports")
  public List<RelayRegistration> relays() {
    return transactions.run(
        "Reading the relays of outbox " + outboxName,
        t -> new OutboxLeaseRows(t, outboxName).listRelays());
  }

  /** The token under which a key is listed while it is parked. Does not use the database. */
  public String token(String topic, String key) {
    return HexFormat.of().formatHex(OutboxMessages.keyDigest(topic, key));
  }

  /**
   * Whether a source is right for unparking a key: its waiting messages have no sequence numbers,
   * or the source has a counter for it. With another source they would be numbered from 1 again.
   *
   * @param source as for {@link JdbcOutbox#keySequences}; null for none
   * @throws IllegalArgumentException if the token is malformed
   * @throws JdbcStoreException if the database fails
   */
  public boolean isNumberedBy(String token, @Nullable String source) {
    byte[] keyDigest = HexFormat.of().parseHex(token);
    return transactions.run(
        "Reading the numbers of a parked key of outbox " + outboxName,
        t -> new ParkedMessageRows(t, outboxName, keyDigest).isUnnumberedOrNumberedBy(source));
  }

  /**
   * The sources that have counters of key numbers in a database. Reads all counters.
   *
   * @hidden for the command line
   */
  @Internal
  public static List<String> sources(DataSource database) {
    return new JdbcTransactionRunner(database, KeySequenceRows.TABLE)
        .run(
            "Listing the sources of key numbers",
            t ->
                t.queryList(
                    "select distinct source from bowline_key_sequence", row -> row.getString(1)));
  }
}
