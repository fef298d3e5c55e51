// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

/** A database operation of a store failed. The message says what, where and why. */
public final class JdbcStoreException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final boolean unknown;

  /**
   * A failure with its cause.
   *
   * @param unknown whether the operation may have succeeded all the same
   */
  public JdbcStoreException(String message, Throwable cause, boolean unknown) {
    super(message, cause);
    this.unknown = unknown;
  }

  /**
   * Whether the operation may have succeeded all the same: the commit was sent and got no answer.
   * If false, nothing was changed.
   */
  public boolean unknown() {
    return unknown;
  }
}
