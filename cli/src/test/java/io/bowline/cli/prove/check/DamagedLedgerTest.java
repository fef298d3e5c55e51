// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.InputFuzzer;
import io.bowline.testkit.engine.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(Seed.class)
class DamagedLedgerTest {
  private static final long START = 1_700_000_000_000L;

  @Test
  void aDamagedLedgerIsJudgedOrRefused(@TempDir Path folder) {
    Path ledger = folder.resolve("ledger.txt");
    new InputFuzzer(Seed.value(), 2_000)
        .checkTextVariants(
            """
            1700000000000 s INTENDED 17 3
            1700000000001 s CONFIRMED 17
            1700000000002 m RECEIVED 17 1 1
            1700000000003 m HANDLED 17
            1700000000004 m GAP 1 0 2 3
            """,
            text -> {
              Files.writeString(ledger, text);
              GuaranteeChecker checker =
                  new GuaranteeChecker(ledger, Instant.ofEpochMilli(START), false);
              try {
                checker.readNewEntries();
                checker.findViolationsAndCount(_ -> {});
                assertTrue(checker.backlog() >= 0 && checker.backlog() <= checker.confirmedCount());
              } catch (IOException refused) {
                assertTrue(
                    String.valueOf(refused.getMessage()).contains("ledger"), refused::toString);
              }
            });
  }
}
