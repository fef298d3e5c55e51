// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.core.io.ClassPathResource;

/** The examples migrate with copies of Bowline's scripts, which must follow their originals. */
final class MigrationScriptsTest {
  @ParameterizedTest
  @CsvSource({
    "spring-boot, postgresql/R__bowline.sql, schema-postgresql.sql",
    "spring-boot, postgresql/R__bowline_retry.sql, retry-postgresql.sql",
    "spring-boot, mariadb/R__bowline.sql, schema-mysql.sql",
    "spring-boot, mariadb/R__bowline_retry.sql, retry-mysql.sql",
    "tutorial, postgresql/R__bowline.sql, schema-postgresql.sql"
  })
  void aMigrationIsTheScriptOfThisVersion(String example, String migration, String script)
      throws IOException {
    String copy = "examples/" + example + "/src/main/resources/db/vendor/" + migration;

    assertEquals(
        new ClassPathResource("bowline/" + script).getContentAsString(UTF_8),
        Files.readString(Manual.ROOT.resolve(copy)),
        "Copy " + script + " to " + copy);
  }
}
