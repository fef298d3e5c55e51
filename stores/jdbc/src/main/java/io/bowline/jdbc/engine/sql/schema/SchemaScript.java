// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.schema;

import io.bowline.jdbc.engine.sql.dialect.Dialect;
import java.util.Locale;

/**
 * The files that create Bowline's tables. Later tables get a file of their own, since migration
 * tools refuse a file that has changed.
 */
public enum SchemaScript {
  /** The tables of the first release. */
  SCHEMA,
  /** The tables of the retry store. */
  RETRY,
  /** The table of scheduled sends. */
  SCHEDULED,

  /** The table of the lane numbers of sent messages. */
  RESEND;

  /** The name of the resource for a database. */
  public String resourceName(Dialect dialect) {
    return resourceName(name().toLowerCase(Locale.ROOT), dialect);
  }

  /** The name of the resource with the tables of one feature. */
  public static String resourceName(String feature, Dialect dialect) {
    return "bowline/" + feature + "-" + dialect.name() + ".sql";
  }
}
