// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import io.bowline.jdbc.engine.sql.statement.SetupStatement;
import java.util.List;

/**
 * What remains to be done after a dialect was asked for an isolation level or an idle limit.
 *
 * @param deferredStatements statements that are sent together with the first statement of the
 *     transaction, so that they cost no round trip
 * @param sessionSettingsRestorer restores what the database can only set for a whole session
 * @param canCommitEarlyAndRestart whether the transaction is Bowline's own, and the deferred
 *     statements are all that another one like it needs
 */
public record TransactionSettings(
    List<SetupStatement> deferredStatements,
    TransactionControl.SettingRestorer sessionSettingsRestorer,
    boolean canCommitEarlyAndRestart) {
  public static final TransactionSettings NONE =
      new TransactionSettings(List.of(), () -> {}, false);

  /** All settings of a transaction of Bowline's own; they end with it. */
  public static TransactionSettings ofOwnTransaction(SetupStatement... statements) {
    return new TransactionSettings(List.of(statements), () -> {}, true);
  }

  /** Settings that end with the transaction. */
  public static TransactionSettings transactionScoped(SetupStatement... statements) {
    return new TransactionSettings(List.of(statements), () -> {}, false);
  }

  /**
   * Describes settings that were already applied to the whole database session, and must be
   * restored after the transaction.
   */
  public static TransactionSettings sessionScoped(TransactionControl.SettingRestorer undo) {
    return new TransactionSettings(List.of(), undo, false);
  }
}
