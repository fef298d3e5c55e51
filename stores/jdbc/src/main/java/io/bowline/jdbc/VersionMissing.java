// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

/**
 * An earlier message of the same key did not arrive while a {@link JdbcVersionGuard} waited for it,
 * so this message is not processed. This counts as a failed attempt: the message is retried and
 * finally dead-lettered. If it is replayed after the missing one arrived or was skipped, it is
 * processed.
 */
public final class VersionMissing extends RuntimeException {
  private static final long serialVersionUID = 1;

  VersionMissing(String message) {
    super(message);
  }
}
