// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

/** A table of a store is missing, lacks columns, or is denied to the account. */
public final class UnreadableTable extends IllegalStateException {
  private static final long serialVersionUID = 1;

  private final String table;
  private final String summary;
  private final boolean missing;

  public UnreadableTable(
      String message, String table, String advice, boolean missing, Throwable cause) {
    super(message, cause);
    this.table = table;
    this.missing = missing;
    this.summary = "table " + table + " cannot be read: " + advice;
  }

  public String table() {
    return table;
  }

  /** The table and what to do, without any text of the database, so that health may show it. */
  public String summary() {
    return summary;
  }

  /** Whether the table does not exist, as in a database that is not used for this purpose. */
  public boolean isMissing() {
    return missing;
  }
}
