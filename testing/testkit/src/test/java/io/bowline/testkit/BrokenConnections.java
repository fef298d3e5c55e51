// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.Forwarding.Reading;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Transports that open, close, ask or survive wrongly, one defect each. */
final class BrokenConnections {
  /** Longer than the kit waits for what is broken. */
  private static final int LONG_SECONDS = 30;

  private BrokenConnections() {}

  @CaughtBy("aMissingTopicIsRefusedOrNotStored")
  static final class MakesMissingTopics extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public int lanes(String topic) {
          try {
            return healthy.lanes(topic);
          } catch (TransportException _) {
            healthy.admin().ensure(TopicSpec.of(topic));
            return healthy.lanes(topic);
          }
        }
      };
    }
  }

  @CaughtBy("closeWaitsForSendsUnderWay")
  static final class ClosesAtOnce extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return BrokenSends.sending(
          healthy,
          (transport, message) -> {
            CompletableFuture<Receipt> late = new CompletableFuture<>();
            var _ =
                transport
                    .send(message)
                    .handleAsync(
                        (receipt, failure) ->
                            failure == null
                                ? late.complete(receipt)
                                : late.completeExceptionally(failure),
                        BrokenSends.later(20))
                    .thenAccept(_ -> {});
            return late;
          });
    }
  }

  @CaughtBy("aSendAfterCloseIsRefused")
  static final class SendsAfterClose extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return BrokenSends.sending(
          healthy,
          (transport, message) ->
              BrokenSends.translated(
                  transport.send(message), failure -> failure, BrokenSends.receipt(message)));
    }
  }

  @CaughtBy("ensureMakesTheLanesOnce")
  static final class ToleratesOtherLanes extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public BrokerAdmin admin() {
          return (topic, mode) -> {
            Provisioning made = healthy.admin().provide(topic, mode);
            return new Provisioning(topic.topic(), topic.lanes(), made.parts());
          };
        }
      };
    }
  }

  @CaughtBy("aPlanMakesNothingAndTellsWhatIsMissing")
  static final class MakesWhatItPlans extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public BrokerAdmin admin() {
          return (topic, _) -> healthy.admin().provide(topic, Provisioning.Mode.MAKE);
        }
      };
    }
  }

  @CaughtBy("aPlanTellsOtherLanesWithBothSides")
  static final class ReportsOneSide extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public BrokerAdmin admin() {
          return (topic, mode) -> {
            Provisioning found = healthy.admin().provide(topic, mode);
            return new Provisioning(topic.topic(), found.lanes(), List.of());
          };
        }
      };
    }
  }

  @CaughtBy("deadLettersOfOtherLanesAreTakenAsTheyAre")
  static final class RefusesSharedDeadLetters extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public BrokerAdmin admin() {
          return new BrokerAdmin() {
            @Override
            public Provisioning provide(TopicSpec topic, Provisioning.Mode mode) {
              return healthy.admin().provide(topic, mode);
            }

            @Override
            public Provisioning ensure(TopicSpec topic) {
              topic
                  .deadLetters()
                  .map(dead -> provide(TopicSpec.of(dead), Provisioning.Mode.MAKE))
                  .filter(dead -> dead.lanes() != TopicSpec.DEFAULT_LANES)
                  .ifPresent(_ -> {
                    throw new TransportException(Verdict.REFUSED, "lanes");
                  });
              return provide(topic, Provisioning.Mode.MAKE);
            }
          };
        }
      };
    }
  }

  @CaughtBy("aLostConnectionOfConsumersIsReportedUntilItIsBack")
  static final class ReportsNoLoss extends BrokenKit {
    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture("ReportsNoLoss", healthy -> healthy) {
        @Override
        public Transport connect(TransportConfig config) {
          return super.connect(config.events(BrokerEvents.NONE));
        }
      };
    }
  }

  @CaughtBy("anAddressWithoutBrokerIsNamedInTime")
  static final class HidesTheAddress extends BrokenKit {
    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture("HidesTheAddress", healthy -> healthy) {
        @Override
        public Transport connect(TransportConfig config) {
          try {
            return super.connect(config);
          } catch (TransportException unreachable) {
            throw new TransportException(unreachable.verdict(), "Timed out", unreachable);
          }
        }
      };
    }
  }

  @CaughtBy("anAddressWithoutBrokerIsNamedInTime")
  static final class WaitsForAListener extends BrokenKit {
    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture("WaitsForAListener", healthy -> healthy) {
        @Override
        public Transport connect(TransportConfig config) {
          try {
            return super.connect(config);
          } catch (TransportException unreachable) {
            awaitInterrupt();
            throw unreachable;
          }
        }
      };
    }

    private static void awaitInterrupt() {
      try {
        new CountDownLatch(1).await(LONG_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Each call waits for an answer, and a paused broker gives none. */
  @CaughtBy({
    "aPauseEndsNoSubscription",
    "closingIsBoundedWhileTheBrokerIsPaused",
    "sendNeverBlocksWhileTheBrokerIsPaused",
    "aBrokerThatHangsIsNotWaitedForLong"
  })
  static final class WaitsForThePausedBroker extends BrokenKit {
    private volatile CompletableFuture<String> answer = CompletableFuture.completedFuture("yes");

    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture("WaitsForThePausedBroker", this::broken) {
        @Override
        public void pause() {
          answer = new CompletableFuture<>();
          super.pause();
        }

        @Override
        public void resume() {
          super.resume();
          answer.complete("yes");
        }
      };
    }

    private void awaitAnswer() {
      answer.copy().completeOnTimeout("no", LONG_SECONDS, TimeUnit.SECONDS).join();
    }

    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public CompletableFuture<Receipt> send(Outgoing message) {
          awaitAnswer();
          return super.send(message);
        }

        @Override
        public BrokerAdmin admin() {
          awaitAnswer();
          return super.admin();
        }

        @Override
        public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
          return broken(healthy.subscribe(spec, lanes));
        }

        @Override
        public void close() {
          awaitAnswer();
          super.close();
        }
      };
    }

    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public List<Delivery> poll(int max, Duration timeout) {
          awaitAnswer();
          return super.poll(max, timeout);
        }

        @Override
        public void close() {
          awaitAnswer();
          super.close();
        }
      };
    }
  }

  @CaughtBy("aRestartLosesNoConfirmedMessage")
  static final class KeepsNothingOnDisk extends BrokenKit {
    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture("KeepsNothingOnDisk", KeepsNothingOnDisk::remembering) {
        @Override
        public void kill() {
          super.kill();
          TOPICS.forEach(topic -> behind.lose(topic, _ -> true));
        }
      };
    }

    private static final Set<String> TOPICS = ConcurrentHashMap.newKeySet();

    private static Transport remembering(Transport healthy) {
      return BrokenSends.sending(
          healthy,
          (transport, message) -> {
            if (healthy.lanes(message.topic()) > 0) {
              TOPICS.add(message.topic());
            }
            return transport.send(message);
          });
    }
  }
}
