// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

/**
 * Another server than before answers for the database, and may lack the commits of messages that
 * are not acknowledged yet. The consumer must have them delivered again.
 */
public final class ServerChanged extends IllegalStateException {
  private static final long serialVersionUID = 1;

  ServerChanged() {
    super("the database has restarted or failed over, so unacknowledged messages are read again");
  }
}
