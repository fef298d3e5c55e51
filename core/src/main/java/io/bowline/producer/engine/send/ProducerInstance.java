// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.machine.Machine;
import io.bowline.message.LaneNumber;
import io.bowline.producer.EpochStore;
import java.util.OptionalLong;

/**
 * One instance of a producer, from its opening to its close.
 *
 * @param source the stable name of the producer
 * @param epoch greater than those of earlier instances
 * @param previousEpoch the epoch of the instance before; {@link LaneNumber#NOT_KNOWN} if that is
 *     not known
 * @param epochStore stores the epoch, and is notified of the end
 */
public record ProducerInstance(
    String source, long epoch, long previousEpoch, EpochStore epochStore) {

  /** Starts an instance with a new epoch. */
  public static ProducerInstance begin(String source, EpochStore store, Machine machine) {
    // 43 bits of milliseconds above 20 random ones: later ones are greater, and two are not equal.
    long epoch = (machine.newClock().millis() << 20) | machine.random().nextInt(1 << 20);
    OptionalLong before = store.begin(source, epoch);
    if (before.isPresent() && before.getAsLong() >= epoch) { // the clock was moved back
      epoch = before.getAsLong() + 1;
      store.begin(source, epoch);
    }
    return new ProducerInstance(source, epoch, before.orElse(LaneNumber.NOT_KNOWN), store);
  }

  public void end() {
    epochStore.end(source, epoch);
  }
}
