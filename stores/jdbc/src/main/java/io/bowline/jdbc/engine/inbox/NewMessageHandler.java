// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.message.Received;
import java.sql.Connection;
import java.util.List;

/** Processes messages that were not processed before. */
public interface NewMessageHandler {
  void process(List<Received> newMessages, Connection connection) throws Exception;
}
