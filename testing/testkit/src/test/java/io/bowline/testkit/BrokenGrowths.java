// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.BrokenFixture;
import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.transport.Growth;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Transport;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Transports whose topics grow wrongly, one defect each. */
final class BrokenGrowths {
  private BrokenGrowths() {}

  /** The kit on an in-memory transport whose growth has one defect. */
  abstract static class BrokenGrowth extends GrowthConformance {
    abstract ForwardingGrowth broken(Transport healthy);

    @Override
    protected BrokerFixture broker() {
      return new BrokenFixture(getClass().getSimpleName(), this::broken);
    }
  }

  @CaughtBy({
    "keysKeepTheirOrderThroughTwoGrowthsWhileAParentIsSlow",
    "aProducerThatStartsAfterAGrowthDoesNotOvertakeAnEarlierOne",
    "aProducerThatStartsDuringAGrowthDoesNotOvertakeAnEarlierOne",
    "aLateGroupWithRoomForTwoMessagesFinishesParentsBeforeNewLanes"
  })
  static final class IgnoresFences extends BrokenGrowth {
    @Override
    ForwardingGrowth broken(Transport healthy) {
      return new ForwardingGrowth(healthy) {
        @Override
        public CompletableFuture<Receipt> send(Outgoing message) {
          return message.key() == null
              ? CompletableFuture.completedFuture(
                  new Receipt(message.messageId(), message.topic(), message.lane(), "0"))
              : super.send(message);
        }
      };
    }
  }

  @CaughtBy("anInterruptedGrowthRefusesAnotherAndCanBeRepeated")
  static final class ForgetsTheGrowth extends BrokenGrowth {
    @Override
    ForwardingGrowth broken(Transport healthy) {
      return new ForwardingGrowth(healthy) {
        @Override
        public Optional<Growth> growth(String topic) {
          return Optional.empty();
        }
      };
    }
  }

  @CaughtBy("aNumberThatDoesNotWorkIsRefusedBeforeAnythingChanges")
  static final class GrowsInADryRun extends BrokenGrowth {
    @Override
    ForwardingGrowth broken(Transport healthy) {
      return new ForwardingGrowth(healthy) {
        @Override
        public void check(String topic, Growth planned) {
          advance(topic, planned);
        }
      };
    }
  }
}
