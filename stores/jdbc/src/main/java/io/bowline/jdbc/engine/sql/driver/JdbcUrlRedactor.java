// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import java.sql.Connection;
import java.sql.SQLException;

/** The address of a database for messages: without user, password and settings. */
public final class JdbcUrlRedactor {
  private JdbcUrlRedactor() {}

  public static String of(Connection connection) {
    try {
      String url = connection.getMetaData().getURL();
      return url == null ? "a database" : redactUrl(url);
    } catch (SQLException _) {
      return "a database";
    }
  }

  /**
   * Removes user, password and settings from a JDBC URL. MySQL also takes them before each host,
   * and in parentheses: {@code (host=h,password=p)}.
   */
  public static String redactUrl(String url) {
    return url.replaceFirst("(?s)[?;&][\\w.-]+=.*", "")
        .replaceFirst("(?s)//.*@", "//")
        .replaceFirst("(?is)[(,]\\s*(?:user|password\\d?)\\s*=.*\\)", "…)")
        .replaceFirst("(?s)[?;&].*", "");
  }
}
