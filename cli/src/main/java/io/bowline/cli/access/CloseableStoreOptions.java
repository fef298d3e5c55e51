// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

/** Command-line options that open stores, which must be closed when the command has ended. */
public interface CloseableStoreOptions {
  void close();
}
