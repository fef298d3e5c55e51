// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintWriter;

/**
 * The only way to standard error: it takes UTF-8, and passes it on without secrets. Only whole
 * lines are passed on, since a secret may arrive in several writes. Thread-safe.
 */
final class SecretMaskingStream extends OutputStream {
  /**
   * The longest line that is written to standard error: 1 MiB. The rest of a longer line is
   * dropped.
   */
  private static final int MAX_LINE_BYTES = 1 << 20;

  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final PrintWriter target;
  private final CliSecretMasker secrets;

  SecretMaskingStream(PrintWriter target, CliSecretMasker secrets) {
    this.target = target;
    this.secrets = secrets;
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) {
    for (int i = offset; i < offset + length; i++) {
      write(bytes[i]);
    }
  }

  @Override
  public synchronized void write(int next) {
    if (next == '\n') {
      target.print(secrets.hideIn(line.toString(UTF_8)) + '\n');
      target.flush();
      line.reset();
    } else if (line.size() < MAX_LINE_BYTES) {
      line.write(next);
    }
  }
}
