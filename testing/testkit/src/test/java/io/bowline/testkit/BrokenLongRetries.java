// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.message.RawMessage;
import io.bowline.message.RawMessage.Header;
import io.bowline.testkit.BrokenKit.BrokenFixture;
import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.Forwarding.Reading;
import io.bowline.testkit.engine.broker.CallInterceptor;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;

/** Transports with which a retry store cannot keep its promises, one defect each. */
final class BrokenLongRetries {
  private BrokenLongRetries() {}

  /** The kit on an in-memory transport with one defect. */
  abstract static class Kit extends LongRetryConformance {
    abstract Subscription subscribe(Transport healthy, SubscriptionSpec spec, LaneListener lanes);

    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture(
          getClass().getSimpleName(),
          healthy ->
              new Forwarding(healthy) {
                @Override
                public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
                  return Kit.this.subscribe(healthy, spec, lanes);
                }
              });
    }
  }

  /** Says that it holds lanes alone, and passes them on without notice. */
  @CaughtBy("aMemberThatGetsALaneBackOvertakesNothingThatAnotherHasStored")
  static final class HidesHandOvers extends Kit {
    @Override
    Subscription subscribe(Transport healthy, SubscriptionSpec spec, LaneListener lanes) {
      return healthy.subscribe(spec, new IgnoringListener());
    }
  }

  /** Leaves acknowledged messages at the broker. */
  @CaughtBy({
    "aLaneContinuesPastAFailingKeyWithMoreMessagesThanFitIntoMemory",
    "parkedKeysSurviveARestartAndAreEditedRetriedAndSkippedForOneGroup"
  })
  static final class DropsAcknowledgements extends Kit {
    @Override
    Subscription subscribe(Transport healthy, SubscriptionSpec spec, LaneListener lanes) {
      return new Reading(healthy.subscribe(spec, lanes)) {
        @Override
        public boolean accept(Delivery delivery) {
          return true;
        }
      };
    }
  }

  /** Delivers header values of a type of its own, and does not encode them. */
  @CaughtBy("aStoredMessageOfAnotherClientMakesTheSameDeadLetterAsOneThatWasNotStored")
  static final class KeepsHeaderValuesAsText extends Kit {
    @Override
    Subscription subscribe(Transport healthy, SubscriptionSpec spec, LaneListener lanes) {
      IdentityHashMap<Delivery, Delivery> originals = new IdentityHashMap<>();
      return new Reading(healthy.subscribe(spec, lanes)) {
        @Override
        public List<Delivery> poll(int max, IntUnaryOperator room, Duration timeout) {
          return super.poll(max, room, timeout).stream().map(this::typed).toList();
        }

        private Delivery typed(Delivery original) {
          CallInterceptor typing =
              (method, call) -> method.equals("raw") ? buffered(original.raw()) : call.proceed();
          Delivery typed = typing.wrap(Delivery.class, original);
          originals.put(typed, original);
          return typed;
        }

        @Override
        public boolean accept(Delivery delivery) {
          return super.accept(originals.getOrDefault(delivery, delivery));
        }
      };
    }

    private static RawMessage buffered(RawMessage raw) {
      UnaryOperator<Object> buffer =
          value -> value instanceof byte[] b ? ByteBuffer.wrap(b) : value;
      List<Header> headers =
          raw.headers().stream()
              .map(one -> new Header(one.name(), one.value().map(buffer)))
              .toList();
      return new RawMessage(raw.key(), headers, raw.hasBody(), raw.properties());
    }
  }
}
