// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.version;

import io.bowline.engine.UserText;
import io.bowline.jdbc.engine.inbox.InboxRun;
import io.bowline.jdbc.engine.sql.RowKey;
import io.bowline.jdbc.engine.sql.Transaction;
import io.bowline.jdbc.engine.sql.TransactionCheck.Evidence;
import io.bowline.jdbc.engine.version.VersionRows.KeyOfSource;
import io.bowline.jdbc.engine.version.VersionRows.Row;
import io.bowline.jdbc.engine.version.VersionRule.Step;
import io.bowline.jdbc.engine.version.VersionRule.Verdict;
import io.bowline.message.Received;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Claims one message for a version guard, and holds the last transaction's verdict on whether the
 * message is next. For one thread.
 */
public final class VersionClaim implements InboxRun.Claim {
  private final VersionRows rows;
  private final VersionProofs proofs;
  private final VersionRule rule;
  private final Stamp stamp;
  private final KeyOfSource key;
  private final byte[] row;
  private final KeyNumber number;
  private final VersionRetries retries;
  private final VersionRetries.Call call;
  private Verdict verdict = Verdict.WAIT;
  private VersionState state = VersionState.NEW;

  /**
   * Creates the claim for one delivery.
   *
   * @param stamp the stamp of the message's first sender, with a number of the key
   * @param origin the origin of this delivery
   */
  public VersionClaim(
      VersionRows rows,
      VersionProofs proofs,
      VersionRule rule,
      VersionRetries retries,
      KeyOfSource key,
      Stamp stamp,
      Received.Origin origin) {
    this.rows = rows;
    this.proofs = proofs;
    this.rule = rule;
    this.stamp = stamp;
    this.key = key;
    this.row = rule.row(key, rows.group());
    this.number = stamp.keyNumber().orElseThrow();
    this.retries = retries;
    this.call = new VersionRetries.Call(ByteBuffer.wrap(row), number.sequence(), origin);
  }

  /** Records that the verdict was committed. */
  public void committed() {
    if (verdict == Verdict.WAIT && rule.acceptsHoles()) {
      retries.deferred(call);
    } else {
      retries.ended(call);
    }
  }

  /** Records that the handler or the database failed. */
  public void failed() {
    retries.failed(call);
  }

  /** Whether a later message could overtake this one after its failure, unless that is recorded. */
  public boolean mayBeOvertaken() {
    return verdict.applies() && rule.allowsJumps(state);
  }

  /**
   * Records that this message has arrived without taking effect, so that later ones wait for it.
   */
  public void recordUnapplied(Transaction transaction) throws SQLException {
    rows.recordUnapplied(transaction, row, key.topic(), state.last(), number.sequence());
  }

  @Override
  public List<Received> take(Transaction transaction, List<Received> messages) throws SQLException {
    verdict = decided(transaction, messages.get(0));
    if (verdict.applies() && !proofs.recordApplied(transaction, messages.get(0))) {
      verdict = Verdict.DUPLICATE; // the message was applied under another number
    }
    return verdict.applies() ? messages : List.of();
  }

  @Override
  public Optional<Evidence> evidence(Transaction transaction, List<Received> messages) {
    return Optional.of(
        () -> proofs.readState(transaction, messages.get(0)) == VersionProofs.State.APPLIED);
  }

  private Verdict decided(Transaction transaction, Received message) throws SQLException {
    Row known = locked(transaction);
    state = known.state();
    NumberRanges unapplied =
        rule.mayJump(state, number) ? rows.readUnapplied(transaction, row) : NumberRanges.NONE;
    Step step = rule.of(state, number, key.epoch(), known.now(), retries.isLowest(call), unapplied);
    if (number.sequence() <= state.last()) {
      return behind(transaction, message, known, step.verdict());
    }
    if (!step.next().equals(state)) {
      rows.save(transaction, row, known, step.next());
    }
    if (!step.verdict().applies() && rule.allowsJumps(state)) {
      recordUnapplied(transaction);
    }
    return step.verdict();
  }

  /**
   * Decides about a message whose number the key has passed.
   *
   * @param refusal why it is refused, unless more is known than its number
   */
  private Verdict behind(Transaction transaction, Received message, Row known, Verdict refusal)
      throws SQLException {
    VersionProofs.State proof = proofs.readState(transaction, message);
    if (proof == VersionProofs.State.APPLIED) {
      return Verdict.DUPLICATE;
    }
    if (proof == VersionProofs.State.ADMITTED) {
      return Verdict.APPLY_ADMITTED;
    }
    if (proof == VersionProofs.State.UNKNOWN
        && refusal == Verdict.USED
        && rows.unproven(transaction, row, known)
            .mayInclude(
                message.id(),
                stamp,
                number.sequence(),
                rule.resends() ? proofs.remembers().toMillis() : 0)) {
      return Verdict.ASSUMED_DUPLICATE;
    }
    proofs.recordRefused(transaction, message);
    return refusal;
  }

  private Row locked(Transaction transaction) throws SQLException {
    Optional<Row> known = rows.lock(transaction, row);
    if (known.isPresent()) {
      return known.get();
    }
    rows.begin(transaction, row, key);
    return rows.lock(transaction, row)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "The row of %s in table %s was removed meanwhile"
                        .formatted(described(), VersionRows.NAME)));
  }

  public Verdict verdict() {
    return verdict;
  }

  /** The state of the key before this message. */
  public VersionState state() {
    return state;
  }

  /** Describes the message in error messages. */
  public String described() {
    return "number %d of key %s of source %s, epoch %s, of topic %s"
        .formatted(
            number.sequence(),
            UserText.escaped(RowKey.shown(key.key())),
            UserText.escaped(key.source()),
            Long.toHexString(key.epoch()),
            key.topic());
  }
}
