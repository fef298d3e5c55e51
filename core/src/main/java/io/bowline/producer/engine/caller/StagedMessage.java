// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.caller;

import io.bowline.message.Message;

/**
 * A direct send that waits for a commit.
 *
 * @param given as the application has passed it
 * @param prepared as it is sent, with its id
 */
record StagedMessage(CommitSender sender, Message given, Message prepared) {
  String id() {
    return prepared.id().orElseThrow();
  }
}
