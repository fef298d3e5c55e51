// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the statements in what one client writes to PostgreSQL without TLS. For one thread. */
final class PostgresStatementCounter {
  private static final byte EXECUTE = 'E';
  private static final byte SIMPLE_QUERY = 'Q';

  private final AtomicLong statements;

  /** A message's type and length. A start-up message has no type, so its first byte is 0. */
  private final ByteBuffer header = ByteBuffer.allocate(1 + Integer.BYTES);

  private int bodyBytesLeft;

  PostgresStatementCounter(AtomicLong statements) {
    this.statements = statements;
  }

  /** Reads the next bytes of the stream, which may begin and end within a message. */
  void countIn(byte[] bytes) {
    for (int at = 0; at < bytes.length; ) {
      if (bodyBytesLeft > 0) {
        int skipped = Math.min(bodyBytesLeft, bytes.length - at);
        bodyBytesLeft -= skipped;
        at += skipped;
      } else {
        readHeaderByte(bytes[at++]);
      }
    }
  }

  private void readHeaderByte(byte next) {
    if (header.position() == 0 && next == 0) {
      header.put(next); // stands for the missing type
    }
    if (header.put(next).hasRemaining()) {
      return;
    }
    if (header.get(0) == EXECUTE || header.get(0) == SIMPLE_QUERY) {
      statements.incrementAndGet();
    }
    bodyBytesLeft = header.getInt(1) - Integer.BYTES;
    header.clear();
  }
}
