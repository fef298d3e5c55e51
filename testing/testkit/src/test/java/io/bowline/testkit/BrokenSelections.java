// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.message.Message;
import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.Forwarding.Reading;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TagFilter;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/** Transports that give a group the wrong messages, one defect each. */
final class BrokenSelections {
  private BrokenSelections() {}

  /** A transport whose broker filters. */
  abstract static class Filtering extends BrokenKit {
    abstract boolean drops(TagFilter filter, @Nullable String tag);

    abstract boolean admits(TagFilter filter);

    @Override
    Subscription broken(SubscriptionSpec spec, LaneListener lanes, Transport healthy) {
      TagFilter filter = spec.tags();
      return new Reading(healthy.subscribe(spec, lanes)) {
        @Override
        public boolean isFiltered() {
          return admits(filter);
        }

        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          List<Delivery> passed = new ArrayList<>(healthy.poll(max, room, timeout));
          passed.removeIf(one -> drops(filter, one.headers().get(Message.TAG)) && accept(one));
          return passed;
        }
      };
    }
  }

  @CaughtBy("aGroupHandlesOnlyItsTagsAndMissesNoOthers")
  static final class FiltersSecretly extends Filtering {
    @Override
    boolean drops(TagFilter filter, @Nullable String tag) {
      return !filter.passes(tag);
    }

    @Override
    boolean admits(TagFilter filter) {
      return false;
    }
  }

  @CaughtBy({
    "aLongRunOfOtherTagsIsPassedAndAcknowledged",
    "aReplayPassesTheNewFilterOfItsGroupAndReachesEachGroupOnce",
    "aReplayPassesAFilterThatIsSetAfterIt",
    "aReplayToTheGroupKeepsItsTagAndPassesAChangedFilter"
  })
  static final class ComparesOnlyWholeTags extends Filtering {
    @Override
    boolean drops(TagFilter filter, @Nullable String tag) {
      return filter.atBroker() && (tag == null || !filter.patterns().contains(tag));
    }

    @Override
    boolean admits(TagFilter filter) {
      return filter.atBroker();
    }
  }

  /** A transport that starts groups wrongly. */
  abstract static class Starting extends BrokenKit {
    abstract boolean startOn(Transport healthy, SubscriptionSpec spec);

    @Override
    Transport broken(Transport healthy) {
      return new Forwarding(healthy) {
        @Override
        public boolean start(SubscriptionSpec spec, Optional<Instant> time) {
          return startOn(healthy, spec);
        }
      };
    }
  }

  @CaughtBy({"onlyANewGroupStartsAtTheNewestMessage", "aNewGroupStartsAtATime"})
  static final class StartsAtTheOldest extends Starting {
    @Override
    boolean startOn(Transport healthy, SubscriptionSpec spec) {
      return TransportCapabilityLookup.groupStarting(healthy)
          .start(spec, Optional.of(Instant.EPOCH));
    }
  }

  @CaughtBy({
    "onlyANewGroupStartsAtTheNewestMessage",
    "skippedMessagesAreNoGapAndARestartSkipsNoMore"
  })
  static final class SkipsAtEachStart extends Starting {
    @Override
    boolean startOn(Transport healthy, SubscriptionSpec spec) {
      boolean isNew =
          TransportCapabilityLookup.groupStarting(healthy).start(spec, Optional.empty());
      try (Subscription member = healthy.subscribe(spec, new IgnoringListener())) {
        member.poll(100, Duration.ZERO).forEach(member::accept);
      }
      return isNew;
    }
  }
}
