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
public final class LedgerReader {
  private final GrowingFile file;
  private long damagedLines;

  public LedgerReader(Path ledger) {
    file = new GrowingFile(ledger);
  }

  /** Passes on the entries that were added since the last call. */
  public void readNewEntries(Consumer<Entry> entries) throws IOException {
    file.readNewLines(line -> parseOrCountDamaged(line).ifPresent(entries));
  }

  private Optional<Entry> parseOrCountDamaged(String line) {
    try {
      return Optional.of(Entry.parse(line));
    } catch (IllegalArgumentException unreadable) {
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
