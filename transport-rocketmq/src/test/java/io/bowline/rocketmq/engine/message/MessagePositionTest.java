// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.message;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.bowline.rocketmq.Views;
import io.bowline.rocketmq.engine.message.MessagePosition.ReceiptHandleInfo;
import org.junit.jupiter.api.Test;

final class MessagePositionTest {
  private static ReceiptHandleInfo of(String handle) {
    return MessagePosition.fromReceiptHandle(Views.withHandle(handle));
  }

  @Test
  void aHandleShowsThatTheBrokerSkippedOffsets() {
    ReceiptHandleInfo popped = of("10 1700 30000 999 0 broker-a 3 60 4711");

    assertEquals(10, popped.groupOffset());
    assertEquals(60, popped.position().offset());
  }

  @Test
  void aRetryIsInAnotherQueueThanTheMessagesOfItsTopic() {
    MessagePosition first = of("7 1700 30000 1 0 broker-a 0 7 4711").position();
    MessagePosition retry = of("7 1800 30000 1 1 broker-a 0 7 4712").position();

    assertNotEquals(first.queue(), retry.queue());
    assertEquals(0, retry.queueNumber());
  }
}
