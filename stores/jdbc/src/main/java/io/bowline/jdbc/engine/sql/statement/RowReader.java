// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.statement;

import java.sql.ResultSet;
import java.sql.SQLException;

/** Converts the current row of a result. */
public interface RowReader<T> {
  T read(ResultSet row) throws SQLException;
}
