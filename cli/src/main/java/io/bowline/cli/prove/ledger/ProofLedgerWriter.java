// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.ledger;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntConsumer;

/**
 * Appends to the ledger, which all processes share. Each entry is one unbuffered write, so it
 * survives a kill, and the file orders the entries of all processes without a clock. Thread-safe.
 */
public final class ProofLedgerWriter implements AutoCloseable {
  /** The exit status of a process that could not write an entry. */
  public static final int UNWRITABLE_EXIT_STATUS = 74;

  /**
   * The ledger is written by a stream and not a channel, since the interrupt of one handler would
   * close a channel for all.
   */
  private final FileOutputStream file;

  private final String process;
  private final IntConsumer haltWithStatus;

  public ProofLedgerWriter(Path ledger, String process, IntConsumer haltWithStatus)
      throws IOException {
    this.haltWithStatus = haltWithStatus;
    this.file = new FileOutputStream(ledger.toFile(), true);
    this.process = process;
  }

  /**
   * Records an entry. If that fails the process ends at once, so that it does nothing unrecorded.
   */
  public void writeOrHalt(ProofLedgerEntry.Kind kind, long... values) {
    try {
      file.write(
          (new ProofLedgerEntry(System.currentTimeMillis(), process, kind, values) + "\n")
              .getBytes(US_ASCII));
    } catch (IOException _) {
      haltWithStatus.accept(UNWRITABLE_EXIT_STATUS);
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
