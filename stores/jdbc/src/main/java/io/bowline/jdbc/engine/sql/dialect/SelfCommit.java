// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import io.bowline.jdbc.engine.sql.statement.SetupStatement;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * How a statement on one row becomes a whole transaction in one round trip. The server limits its
 * waits, since a client's request to cancel could end the commit's wait for a synchronous replica.
 * No setting outlasts the statement.
 *
 * @param usesAutoCommit whether the connection stays in auto-commit mode, or the text commits
 * @param setup statements that are sent ahead of each one
 * @param update completes the text of an insert, update or delete
 * @param query completes the text of a query
 */
public record SelfCommit(
    boolean usesAutoCommit,
    List<SetupStatement> setup,
    UnaryOperator<String> update,
    UnaryOperator<String> query) {}
