// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.ledger;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads the ledger, the event log of {@code bowline prove}, while its processes append to it.
 * Confined to one thread.
 */
public final class ProofLedgerReader {
  private final FileTailReader file;
  private long damagedLines;

  public ProofLedgerReader(Path ledger) {
    file = new FileTailReader(ledger);
  }

  /** Passes on the entries that were added since the last call. */
  public void readNewEntries(Consumer<ProofLedgerEntry> entries) throws IOException {
    file.readNewLines(line -> parseOrCountDamaged(line).ifPresent(entries));
  }

  private Optional<ProofLedgerEntry> parseOrCountDamaged(String line) {
    try {
      return Optional.of(ProofLedgerEntry.parse(line));
    } catch (IllegalArgumentException _) {
      damagedLines++;
      return Optional.empty();
    }
  }

  /** Counts a line whose values are impossible. */
  public void recordDamagedLine() {
    damagedLines++;
  }

  /** How many lines could not be read. */
  public long damagedLines() {
    return damagedLines;
  }
}
