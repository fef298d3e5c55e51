// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.transport.TopicDeleting;
import io.bowline.transport.Transport;
import java.util.Optional;

/** Transports that delete topics wrongly, one defect each. */
final class BrokenDeletions {
  private BrokenDeletions() {}

  @CaughtBy("aDeletionCanBeRepeatedAndSparesTopicsWithSimilarNames")
  static final class DeletesNothing extends BrokenKit {
    @Override
    Transport broken(Transport healthy) {
      TopicDeleting nothing = _ -> {};
      return new Forwarding(healthy) {
        @Override
        public <C> Optional<C> capability(Class<C> type) {
          return type == TopicDeleting.class
              ? Optional.of(type.cast(nothing))
              : super.capability(type);
        }
      };
    }
  }
}
