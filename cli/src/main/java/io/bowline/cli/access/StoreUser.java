// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

/** Arguments of a command that open stores. They are closed when the command has ended. */
public interface StoreUser {
  void close();
}
