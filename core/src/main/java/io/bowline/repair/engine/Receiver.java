// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.gap.GapStore;
import io.bowline.retrystore.RetryStore;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a group knows of one topic.
 *
 * @param retries null if the group has no retry store
 * @param hasVersionGuard asks whether a version guard has recorded messages of the group
 */
public record Receiver(
    String topic,
    String group,
    Effects effects,
    RecordedLetters letters,
    GapStore gaps,
    @Nullable RetryStore retries,
    BooleanSupplier hasVersionGuard) {

  /**
   * Those of some kept messages that may lack their effect, by the group's records alone, for a
   * caller that has no broker or no numbers. It leaves out what a {@link Reconciliation} calls
   * applied, set aside, discarded or older than the group; nothing for a group without an inbox.
   */
  public List<String> findUnrecordedIds(Sender sender, List<String> ids) {
    OptionalLong completeSince = effects.findCompleteSince();
    if (completeSince.isEmpty()) {
      return ids;
    }
    long lead = effects.queryNowMillis() - sender.kept().queryNowMillis();
    Set<String> left = new LinkedHashSet<>(ids);
    for (List<String> some : Reconciliation.partition(ids)) {
      left.removeAll(effects.find(some).keySet());
      left.removeAll(letters.find(some).keySet());
      sender.kept().find(some).stream()
          .filter(message -> message.sentAt() + lead < completeSince.getAsLong())
          .forEach(message -> left.remove(message.idColumn()));
    }
    return List.copyOf(left);
  }
}
