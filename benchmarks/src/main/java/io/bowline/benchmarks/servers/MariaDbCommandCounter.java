// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.servers;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the commands in what one client writes to MariaDB without TLS. For one thread. */
final class MariaDbCommandCounter {
  private static final int LENGTH_MASK = 0xFF_FFFF;

  private final AtomicLong commands;

  /** A packet's length in three bytes, and its number, which is 0 at the start of a command. */
  private final ByteBuffer header = ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN);

  private int bodyBytesLeft;

  MariaDbCommandCounter(AtomicLong commands) {
    this.commands = commands;
  }

  /** Reads the next bytes of the stream, which may begin and end within a packet. */
  void countIn(byte[] bytes) {
    for (int at = 0; at < bytes.length; ) {
      if (bodyBytesLeft > 0) {
        int skipped = Math.min(bodyBytesLeft, bytes.length - at);
        bodyBytesLeft -= skipped;
        at += skipped;
      } else if (!header.put(bytes[at++]).hasRemaining()) {
        commands.addAndGet(header.get(3) == 0 ? 1 : 0);
        bodyBytesLeft = header.getInt(0) & LENGTH_MASK;
        header.clear();
      }
    }
  }
}
