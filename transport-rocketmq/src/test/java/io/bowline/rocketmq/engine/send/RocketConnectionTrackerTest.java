// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.send;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerEvents;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.java.exception.InternalErrorException;
import org.apache.rocketmq.client.java.exception.TooManyRequestsException;
import org.apache.rocketmq.shaded.io.grpc.Status;
import org.junit.jupiter.api.Test;

final class RocketConnectionTrackerTest {
  private final List<String> reported = new CopyOnWriteArrayList<>();
  private final CountDownLatch unblocked = new CountDownLatch(1);
  private final RocketConnectionTracker connection =
      new RocketConnectionTracker(
          new BrokerEvents() {
            @Override
            public void lost(String connection, String why) {
              reported.add("lost");
            }

            @Override
            public void restored(String connection) {
              reported.add("restored");
            }

            @Override
            public void blocked(String cause, String why) {
              reported.add("blocked");
            }

            @Override
            public void unblocked(String cause) {
              reported.add("unblocked");
              unblocked.countDown();
            }
          });

  @Test
  void aLossIsReportedOnceAndItsEndToo() {
    connection.onSendEnded(null);
    connection.onSendEnded(
        Status.UNAVAILABLE.withCause(new IOException("reset")).asRuntimeException());
    connection.onSendEnded(Status.DEADLINE_EXCEEDED.asRuntimeException());
    connection.onSendEnded(new InternalErrorException(50001, "r", "an answer all the same"));
    connection.onSendEnded(null);
    assertEquals(List.of("lost", "restored"), reported);
  }

  @Test
  void aFailureOfTheClientItselfIsNoLoss() {
    connection.onSendEnded(new IllegalArgumentException("wrong type"));
    assertEquals(List.of(), reported);
  }

  @Test
  void tooBusyEndsByItself() throws InterruptedException {
    connection.onSendEnded(new TooManyRequestsException(42900, "r", "flow limit"));
    assertEquals(List.of("blocked"), reported);
    assertTrue(unblocked.await(Patience.limit().toSeconds(), TimeUnit.SECONDS));
    assertEquals(List.of("blocked", "unblocked"), reported);
  }

  @Test
  void closingEndsABlock() {
    connection.onSendEnded(new TooManyRequestsException(42900, "r", "flow limit"));
    connection.close();
    connection.onSendEnded(new TooManyRequestsException(42900, "r", "flow limit"));
    connection.onSendEnded(Status.UNAVAILABLE.asRuntimeException());
    assertEquals(List.of("blocked", "unblocked"), reported);
  }
}
