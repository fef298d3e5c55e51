// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

/** What is unread of a partition, whatever the group committed. */
class KafkaBacklogQueryTest {

  private static OffsetAndMetadata at(long offset) {
    return new OffsetAndMetadata(offset);
  }

  @Test
  void theBacklogIsTheMessagesAfterTheCommit() {
    assertEquals(60, KafkaBacklogQuery.countUnread(at(40), 10, 100));
    assertEquals(0, KafkaBacklogQuery.countUnread(at(100), 10, 100));
  }

  @Test
  void withoutACommitTheBacklogIsAllRetainedMessages() {
    assertEquals(90, KafkaBacklogQuery.countUnread(null, 10, 100));
    assertEquals(0, KafkaBacklogQuery.countUnread(null, 100, 100));
  }

  @Test
  void messagesDeletedByRetentionAreNotCounted() {
    assertEquals(90, KafkaBacklogQuery.countUnread(at(3), 10, 100));
  }

  @Test
  void aLogThatEndsBeforeTheCommitIsReadFromItsBeginning() {
    assertEquals(90, KafkaBacklogQuery.countUnread(at(101), 10, 100));
  }
}
