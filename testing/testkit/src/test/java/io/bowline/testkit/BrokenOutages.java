// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.memory.InMemoryFixture;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Transports on which the outage of a topic or lane spreads or does harm, one defect each. */
final class BrokenOutages {
  private static final String WINDOW = "anOfflineTopicLeavesRoomInTheWindowForOthers";
  private static final String LANE = "aRefusedLanePausesAndProbesWhileOthersContinue";
  private static final String RELAY = "aRelayPassesAnOfflineTopicAndParksOnlyAFaultyMessage";

  private BrokenOutages() {}

  /** The kit on an in-memory transport that sends with one defect. */
  abstract static class Kit extends OutageConformance {
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    abstract CompletableFuture<Receipt> send(Transport healthy, Outgoing message);

    @Override
    protected BrokerFixture broker() {
      return new InMemoryFixture(getClass().getSimpleName(), PATIENCE) {
        @Override
        public Transport connect(TransportConfig config) {
          return BrokenSends.sending(super.connect(config), Kit.this::send);
        }
      };
    }
  }

  private static CompletableFuture<Receipt> failed(Verdict verdict) {
    return CompletableFuture.failedFuture(new TransportException(verdict, "failed"));
  }

  /** As with one channel for all lanes, which the broker closes over any of them. */
  @CaughtBy({WINDOW, LANE, RELAY})
  static final class FailsAllLanesWithOne extends Kit {
    private final Set<String> failing = ConcurrentHashMap.newKeySet();

    @Override
    CompletableFuture<Receipt> send(Transport healthy, Outgoing message) {
      String lane = message.topic() + " " + message.lane();
      if (!failing.isEmpty() && !failing.contains(lane)) {
        return failed(Verdict.NOT_STORED);
      }
      return healthy
          .send(message)
          .whenComplete((_, failure) -> {
            if (failure == null) {
              failing.remove(lane);
            } else {
              failing.add(lane);
            }
          });
    }
  }

  @CaughtBy({WINDOW, LANE, RELAY})
  static final class BlamesTheMessageForAnOutage extends Kit {
    @Override
    CompletableFuture<Receipt> send(Transport healthy, Outgoing message) {
      return healthy
          .send(message)
          .exceptionallyCompose(failure ->
              CompletableFuture.failedFuture(TransportException.ofMessage("refused", failure)));
    }
  }

  @CaughtBy(RELAY)
  static final class TakesAnOversizedMessageForAnOutage extends Kit {
    @Override
    CompletableFuture<Receipt> send(Transport healthy, Outgoing message) {
      return healthy.send(message).exceptionallyCompose(_ -> failed(Verdict.NOT_STORED));
    }
  }
}
