// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.List;

/**
 * The settings of one transaction, on a database that has them only for the whole session.
 *
 * @param setup the statements that precede the transaction's first
 * @param restore the statement that follows its end
 */
public record SessionStatements(List<String> setup, String restore) {}
