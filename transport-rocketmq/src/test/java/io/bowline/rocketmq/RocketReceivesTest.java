// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import apache.rocketmq.v2.Code;
import io.bowline.testkit.Patience;
import io.bowline.transport.LanePausing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a subscription makes of the answers to its receives. */
final class RocketReceivesTest {
  @ParameterizedTest
  @EnumSource(names = {"INTERNAL_SERVER_ERROR", "ILLEGAL_POLLING_TIME"})
  void aFailingReceiveIsReportedUntilOneIsAnswered(Code code) throws IOException {
    try (FakeProxy fake = new FakeProxy();
        Transport transport =
            new RocketTransportProvider()
                .open(
                    Patience.config(
                        "rocketmq://127.0.0.1:" + fake.port() + "?namesrv=none&receivers=1"))) {
      fake.answersReceives(code);
      try (Subscription member =
          transport.subscribe(new SubscriptionSpec("topic", "group", 10), Reading.ANY_LANE)) {
        Patience.until("the failure is reported", () -> failsAfterAPoll(member));
        String failure = member.readFailure().orElseThrow();
        assertTrue(failure.contains("" + code.getNumber()), failure);
        fake.answersReceives(Code.MESSAGE_NOT_FOUND);
        Patience.until("the failure has ended", () -> !failsAfterAPoll(member));
      }
    }
  }

  @Test
  void aPausedMemberNoticesThatAFailureHasEnded() throws IOException {
    try (FakeProxy fake = new FakeProxy();
        Transport transport =
            new RocketTransportProvider()
                .open(
                    Patience.config(
                        "rocketmq://127.0.0.1:" + fake.port() + "?namesrv=none&receivers=1"))) {
      fake.answersReceives(Code.INTERNAL_SERVER_ERROR);
      try (Subscription member =
          transport.subscribe(new SubscriptionSpec("topic", "group", 10), Reading.ANY_LANE)) {
        Patience.until("the failure is reported", () -> failsAfterAPoll(member));
        member.capability(LanePausing.class).orElseThrow().suspendFetching(Set.of());
        fake.answersReceives(Code.MESSAGE_NOT_FOUND);
        Patience.until("the failure has ended", () -> !failsAfterAPoll(member));
      }
    }
  }

  private static boolean failsAfterAPoll(Subscription member) {
    assertEquals(List.of(), member.poll(10, Duration.ofMillis(20)));
    return member.readFailure().isPresent();
  }
}
