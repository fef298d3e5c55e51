// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.Forwarding.Reading;
import io.bowline.transport.Delivery;
import io.bowline.transport.DryRunning;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Transports that settle wrongly, one defect each. */
final class BrokenSettlements {
  private BrokenSettlements() {}

  /** Knows what it handed out and did not see settled. */
  private static class Holding extends Reading {
    final List<Delivery> held = new ArrayList<>();

    Holding(Subscription healthy) {
      super(healthy);
    }

    @Override
    public List<Delivery> poll(int max, Duration timeout) {
      List<Delivery> some = healthy.poll(max, timeout);
      held.addAll(some);
      return some;
    }

    @Override
    public boolean accept(Delivery delivery) {
      held.remove(delivery);
      return healthy.accept(delivery);
    }
  }

  @CaughtBy("acceptedDoesNotComeBack")
  static final class ForgetsAccepts extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        private final List<Delivery> done = new ArrayList<>();

        @Override
        public boolean accept(Delivery delivery) {
          boolean fresh = !done.contains(delivery);
          done.add(delivery);
          return fresh;
        }
      };
    }
  }

  @CaughtBy("acceptingALaterOneDoesNotAcceptAnEarlierOne")
  static final class AcceptsAllBefore extends BrokenKit {
    @Override
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    Subscription broken(Subscription healthy) {
      return new Holding(healthy) {
        @Override
        public boolean accept(Delivery delivery) {
          for (Delivery earlier : List.copyOf(held)) {
            if (earlier == delivery) {
              break;
            }
            super.accept(earlier);
          }
          return super.accept(delivery);
        }
      };
    }
  }

  @CaughtBy({"unsettledGoesToTheNextMember", "aCrashedMembersMessagesMoveOn"})
  static final class AcceptsOnArrival extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public List<Delivery> poll(int max, Duration timeout) {
          List<Delivery> some = healthy.poll(max, timeout);
          some.forEach(healthy::accept);
          return some;
        }

        @Override
        public boolean accept(Delivery delivery) {
          return true;
        }
      };
    }
  }

  @CaughtBy("unsettledGoesToTheNextMember")
  static final class AcceptsAllWhenItLeaves extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Holding(healthy) {
        @Override
        public void close() {
          List.copyOf(held).forEach(this::accept);
          super.close();
        }
      };
    }
  }

  @CaughtBy({"aDeliverySettlesOnce", "settlingAfterOwnershipWasLostReturnsFalse"})
  static final class AlwaysSaysYes extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        @Override
        public boolean accept(Delivery delivery) {
          return healthy.accept(delivery) || delivery.attempt() > 0;
        }
      };
    }
  }

  @CaughtBy("aDeliveryFromBeforeARestartSettlesTrulyOrNotAtAll")
  static final class SaysYesToWhatIsGone extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Reading(healthy) {
        private final List<Delivery> settled = new ArrayList<>();

        @Override
        public boolean accept(Delivery delivery) {
          boolean first = !settled.contains(delivery);
          settled.add(delivery);
          return healthy.accept(delivery) || first;
        }
      };
    }
  }

  @CaughtBy("messagesWithACopiedStampKeepTheirOwnIdsWhenRedelivered")
  static final class ShowsTheBrokersCounterAsAHeader extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Altering(
          healthy,
          real -> {
            Map<String, String> headers = new HashMap<>(real.headers());
            if (real.attempt() > 1) {
              headers.put("deliveries", Integer.toString(real.attempt()));
            }
            return new Altered(real, real.attempt(), headers);
          });
    }
  }

  @CaughtBy("messagesWithoutAStampHaveDifferentIdsInAllLanes")
  static final class CountsNativeIdsByLane extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new Altering(
          healthy, real -> new Altered(real, real.attempt(), real.headers(), real.position()));
    }
  }

  @CaughtBy({"aDryRunLeavesItsMessages", "prefetchedMessagesAreTakenInOrderAndCanBeAccepted"})
  static final class AcceptsWhatItFetchesAhead extends BrokenKit {
    @Override
    Subscription broken(Subscription healthy) {
      return new AcceptingAhead(healthy);
    }
  }

  private static final class AcceptingAhead extends Reading implements DryRunning, Prefetching {
    AcceptingAhead(Subscription healthy) {
      super(healthy);
    }

    @Override
    public void beginDryRun() {
      takePrefetched(1);
    }

    @Override
    public void reportDemand(boolean idle, Set<Integer> starved) {}

    @Override
    public List<Delivery> takePrefetched(int max) {
      List<Delivery> taken = healthy.poll(max, Duration.ZERO);
      taken.forEach(healthy::accept);
      return taken;
    }
  }

  private static final class Altering extends Reading {
    private final Subscription real;
    private final Function<Delivery, Delivery> alter;

    Altering(Subscription healthy, Function<Delivery, Delivery> alter) {
      super(healthy);
      this.real = healthy;
      this.alter = alter;
    }

    @Override
    public List<Delivery> poll(int max, Duration timeout) {
      return real.poll(max, timeout).stream().map(alter).toList();
    }

    @Override
    public boolean accept(Delivery delivery) {
      return real.accept(((Altered) delivery).counted);
    }
  }

  private record Altered(
      Delivery counted, int attempt, Map<String, String> headers, String nativeId)
      implements Delivery {
    @Override
    public String topic() {
      return counted.topic();
    }

    @Override
    public int lane() {
      return counted.lane();
    }

    @Override
    public @Nullable String key() {
      return counted.key();
    }

    @Override
    public byte[] body() {
      return counted.body();
    }

    @Override
    public String position() {
      return counted.position();
    }

    Altered(Delivery counted, int attempt, Map<String, String> headers) {
      this(counted, attempt, headers, counted.nativeId());
    }
  }
}
