// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.ledger;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** Follows the ledger while it is written. Confined to one thread. */
public final class LedgerReader {
  private final GrowingFile file;
  private long damaged;

  public LedgerReader(Path ledger) {
    file = new GrowingFile(ledger);
  }

  /** Passes on the entries that were added since the last call. */
  public void readNew(Consumer<Entry> entries) throws IOException {
    file.readNew(line -> parsed(line).ifPresent(entries));
  }

  private Optional<Entry> parsed(String line) {
    try {
      return Optional.of(Entry.parse(line));
    } catch (IllegalArgumentException unreadable) {
      damaged++;
      return Optional.empty();
    }
  }

  /** Counts a line whose values are impossible. */
  public void countDamaged() {
    damaged++;
  }

  /** How many lines could not be read. */
  public long damaged() {
    return damaged;
  }
}
