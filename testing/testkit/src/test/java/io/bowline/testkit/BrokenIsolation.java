// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.Forwarding.Reading;
import io.bowline.testkit.engine.broker.TrackedTestTraffic;
import io.bowline.testkit.memory.InMemoryFixture;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Transports on which trouble spreads or is not seen, one defect each. */
final class BrokenIsolation {
  private BrokenIsolation() {}

  /** The kit on an in-memory transport with one defect; override the part that is broken. */
  abstract static class Kit extends IsolationConformance {
    /** Longer than health needs to name a key. */
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private final SlowLink link = new SlowLink();

    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
          return broken(healthy.subscribe(spec, lanes));
        }
      };
    }

    Subscription broken(Subscription healthy) {
      return healthy;
    }

    TransportConfig broken(TransportConfig healthy) {
      return healthy;
    }

    @Override
    protected BrokerFixture broker() {
      return new InMemoryFixture(getClass().getSimpleName(), PATIENCE) {
        @Override
        public Transport connect(TransportConfig config) {
          return broken(link.before(super.connect(broken(config))));
        }
      };
    }

    @Override
    boolean usesDefaultConsumerLimits() {
      return false;
    }

    @Override
    Optional<BrokerFault> bandwidthLimitFault() {
      return Optional.of(link);
    }
  }

  /** Delivers a lane only when those before it are empty. */
  private static List<Delivery> laneByLane(
      Subscription healthy, int max, IntUnaryOperator room, Duration timeout) {
    List<Delivery> polled = new ArrayList<>();
    for (int next = 0; next < TrackedTestTraffic.LANES; next++) {
      int only = next;
      Duration wait =
          polled.isEmpty() ? timeout.dividedBy(TrackedTestTraffic.LANES) : Duration.ZERO;
      polled.addAll(
          healthy.poll(
              max - polled.size(), lane -> lane == only ? room.applyAsInt(lane) : 0, wait));
    }
    return polled;
  }

  /** Counts the unsettled deliveries of each lane. */
  private static class Counting extends Reading {
    final int[] unsettled = new int[TrackedTestTraffic.LANES];

    Counting(Subscription healthy) {
      super(healthy);
    }

    @Override
    public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
      List<Delivery> polled = healthy.poll(max, room, timeout);
      polled.forEach(delivery -> unsettled[delivery.lane()]++);
      return polled;
    }

    @Override
    public boolean accept(Delivery delivery) {
      unsettled[delivery.lane()]--;
      return healthy.accept(delivery);
    }
  }

  /** Has only the default methods, and fetches one lane after the other. */
  @CaughtBy({
    "aLaneWithoutRoomWaitsAloneAndContinuesInOrder",
    "aKeyThatFailsBehindAFullMemoryDelaysNoOtherLaneAndIsNamed",
    "aBacklogWithRunsOfOneKeyIsHandledOnSeveralLanesAndKeysAtOnce"
  })
  static final class CannotPauseALane extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          return laneByLane(healthy, max, _ -> max, timeout);
        }

        @Override
        public int laneCount() {
          return 0;
        }
      };
    }
  }

  @CaughtBy({
    "aLaneWithoutRoomWaitsAloneAndContinuesInOrder",
    "aKeyThatFailsBehindAFullMemoryDelaysNoOtherLaneAndIsNamed"
  })
  static final class PausesAllLanesWithOne extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          boolean paused = room.applyAsInt(0) == 0 || room.applyAsInt(1) == 0;
          return healthy.poll(paused ? 0 : max, room, timeout);
        }
      };
    }
  }

  @CaughtBy("aLaneWithoutRoomWaitsAloneAndContinuesInOrder")
  static final class DropsWhatItFetchedForAPausedLane extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        private boolean dropped;

        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          if (!dropped && room.applyAsInt(0) == 0) {
            dropped = !healthy.poll(5, lane -> lane == 0 ? 5 : 0, timeout).isEmpty();
          }
          return healthy.poll(max, room, timeout);
        }
      };
    }
  }

  @CaughtBy("aLaneThatNeverRunsEmptyLetsTheOthersTakeTurns")
  static final class PrefersTheFirstLane extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          return laneByLane(healthy, max, room, timeout);
        }
      };
    }
  }

  @CaughtBy({
    "otherKeysOfALaneContinueBehindAFailingKey",
    "aLaneThatStopsAtALimitOfTheTransportIsNamed",
    "aBacklogWithRunsOfOneKeyIsHandledOnSeveralLanesAndKeysAtOnce"
  })
  static final class HasASmallPrefetchAndHidesIt extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Counting(healthy) {
        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          return super.poll(
              max, lane -> Math.min(room.applyAsInt(lane), 16 - unsettled[lane]), timeout);
        }
      };
    }
  }

  @CaughtBy("aMessageThatWaitsForItsRetryIsDegradedAndNotStuck")
  static final class PollsLongWhileAMessageIsUnsettled extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Counting(healthy) {
        private int emptyPolls;

        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          boolean hangs = emptyPolls > 3 && unsettled[0] == 0 && unsettled[1] > 0;
          List<Delivery> polled = super.poll(max, room, hangs ? Duration.ofSeconds(30) : timeout);
          emptyPolls = polled.isEmpty() ? emptyPolls + 1 : 0;
          return polled;
        }
      };
    }
  }

  @CaughtBy("anUnreachableBrokerShowsInHealthUntilItIsBack")
  static final class HidesAnOutage extends Kit {
    @Override
    TransportConfig broken(TransportConfig healthy) {
      return healthy.events(BrokerEvents.NONE);
    }

    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public Optional<String> readFailure() {
          return Optional.empty();
        }
      };
    }
  }

  @CaughtBy("anUnreachableBrokerShowsInHealthUntilItIsBack")
  static final class NeverClearsAFailure extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        private Optional<String> failure = Optional.empty();

        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          List<Delivery> polled = healthy.poll(max, room, timeout);
          failure = failure.or(healthy::readFailure);
          return polled;
        }

        @Override
        public Optional<String> readFailure() {
          return failure;
        }
      };
    }

    /** Health is then DEGRADED only after a poll has seen the outage. */
    @Override
    TransportConfig broken(TransportConfig healthy) {
      return healthy.events(BrokerEvents.NONE);
    }
  }

  @CaughtBy("theSizeOfADeliveryCountsBodyKeyAndHeaders")
  static final class CountsNoHeaders extends Kit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public List<Delivery> poll(int max, Duration timeout) {
          return healthy.poll(max, timeout).stream().<Delivery>map(Undercounted::new).toList();
        }

        @Override
        public boolean accept(Delivery delivery) {
          return healthy.accept(((Undercounted) delivery).real);
        }
      };
    }
  }

  private record Undercounted(Delivery real) implements Delivery {
    @Override
    public int size() {
      return body().length + String.valueOf(key()).length();
    }

    @Override
    public String topic() {
      return real.topic();
    }

    @Override
    public int lane() {
      return real.lane();
    }

    @Override
    public @Nullable String key() {
      return real.key();
    }

    @Override
    public Map<String, String> headers() {
      return real.headers();
    }

    @Override
    public byte[] body() {
      return real.body();
    }

    @Override
    public int attempt() {
      return real.attempt();
    }

    @Override
    public String position() {
      return real.position();
    }

    @Override
    public String nativeId() {
      return real.nativeId();
    }
  }

  private static Transport failingBy(Transport healthy, UnaryOperator<TransportException> defect) {
    return BrokenSends.sending(
        healthy,
        (transport, message) -> {
          CompletableFuture<Receipt> answer = new CompletableFuture<>();
          var _ =
              transport
                  .send(message)
                  .thenAccept(answer::complete)
                  .whenComplete((_, failure) -> {
                    if (failure != null) {
                      answer.completeExceptionally(defect.apply(TransportException.of(failure)));
                    }
                  });
          return answer;
        });
  }

  @CaughtBy("onlyTheFaultOfAMessageIsOfThatMessage")
  static final class BlamesTheMessageForEverything extends Kit {
    @Override
    Transport broken(Transport healthy) {
      return failingBy(healthy, failure -> TransportException.ofMessage("refused", failure));
    }
  }

  @CaughtBy("onlyTheFaultOfAMessageIsOfThatMessage")
  static final class NeverBlamesTheMessage extends Kit {
    @Override
    Transport broken(Transport healthy) {
      return failingBy(
          healthy, failure -> new TransportException(failure.verdict(), "failed", failure));
    }
  }

  @CaughtBy("oversizedMessagesInABurstFailAlone")
  static final class RefusesTheBatchOfAnOversizedMessage extends Kit {
    @Override
    Transport broken(Transport healthy) {
      AtomicInteger batch = new AtomicInteger();
      return BrokenSends.sending(
          healthy,
          (transport, message) -> {
            if (message.body().length >= fixture().tooLarge()) {
              batch.set(4);
            }
            return batch.getAndDecrement() > 0
                ? CompletableFuture.failedFuture(TransportException.ofMessage("too large", null))
                : transport.send(message);
          });
    }
  }

  /** What a transport does when a send has had no answer for 10 ms. */
  private interface Impatience {
    void act(Transport healthy, Outgoing message, CompletableFuture<Receipt> answer);
  }

  /** Loses patience with one in 50 of the messages that have a key. */
  private static Transport impatient(Transport healthy, Impatience impatience) {
    AtomicInteger sends = new AtomicInteger();
    return BrokenSends.sending(
        healthy,
        (transport, message) -> {
          CompletableFuture<Receipt> answer = transport.send(message);
          if (message.key() != null && sends.incrementAndGet() % 50 == 0) {
            BrokenSends.later(10)
                .execute(() -> {
                  if (!answer.isDone()) {
                    impatience.act(transport, message, answer);
                  }
                });
          }
          return answer;
        });
  }

  @CaughtBy("aBurstOverASlowLinkIsConfirmedAndStoredOnce")
  static final class SendsAgainWhatIsOnlySlow extends Kit {
    @Override
    Transport broken(Transport healthy) {
      return impatient(
          healthy,
          (transport, message, _) -> {
            var _ = transport.send(message);
          });
    }
  }

  @CaughtBy("aBurstOverASlowLinkIsConfirmedAndStoredOnce")
  static final class TimesOutWhileAnswersArrive extends Kit {
    @Override
    Transport broken(Transport healthy) {
      return impatient(
          healthy,
          (_, _, answer) ->
              answer.completeExceptionally(new TransportException(Verdict.UNKNOWN, "no confirm")));
    }
  }
}
