// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;
import java.sql.Connection;
import java.util.List;

/**
 * Processes several messages in one transaction of a {@link JdbcInbox}. Called by several threads,
 * each with its own connection.
 */
@FunctionalInterface
public interface InboxBatchHandler {

  /**
   * Processes the messages of a batch that were not processed before, all or none, as {@link
   * InboxHandler#handle} processes one.
   *
   * @param messages at least one, each once; unmodifiable
   * @throws Unprocessable if retrying the batch cannot help
   * @throws Exception if it failed
   */
  void handle(List<Received> messages, Connection connection) throws Exception;
}
