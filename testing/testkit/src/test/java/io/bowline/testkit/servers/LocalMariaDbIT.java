// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class LocalMariaDbIT {

  /** At its start MariaDB deletes all temporary tables in its temporary folder. */
  @Test
  void aStartKeepsTheTemporaryTablesOfOtherServers() throws IOException {
    Path table = Files.createTempFile("#sql-temptable-", ".MAI");
    try {
      LocalMariaDb.startNew().close();
      assertTrue(Files.exists(table), table + " was deleted");
    } finally {
      Files.deleteIfExists(table);
    }
  }
}
