// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import java.util.Locale;

/** The files that create Bowline's tables. Those of optional features get a file of their own. */
public enum SchemaScript {
  /** The tables of the default features. */
  SCHEMA,
  /** The tables of the retry store. */
  RETRY,
  /** The table of scheduled sends. */
  SCHEDULED;

  /** The name of the resource for a database. */
  public String resourceName(Dialect dialect) {
    return resourceName(name().toLowerCase(Locale.ROOT), dialect);
  }

  /** The name of the resource with the tables of one feature. */
  public static String resourceName(String feature, Dialect dialect) {
    return "bowline/" + feature + "-" + dialect.name() + ".sql";
  }
}
