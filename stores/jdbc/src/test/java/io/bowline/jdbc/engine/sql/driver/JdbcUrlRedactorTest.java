// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JdbcUrlRedactorTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "jdbc:postgresql://h:1/db?password=s3c@ret | jdbc:postgresql://h:1/db",
        "jdbc:mysql://me:s3c;ret@h/db | jdbc:mysql://h/db",
        "jdbc:mysql://me:s3c&r/et@h/db?a=b | jdbc:mysql://h/db",
        "jdbc:mysql://(host=h,password=s3cret)/db | jdbc:mysql://(host=h…)/db",
        "jdbc:mysql://address=(host=h)(user=me)(password=s3cret)/db |"
            + " jdbc:mysql://address=(host=h)…)/db",
      })
  void noPartOfAPasswordRemains(String url, String shown) {
    assertEquals(shown, JdbcUrlRedactor.redactUrl(url));
  }
}
