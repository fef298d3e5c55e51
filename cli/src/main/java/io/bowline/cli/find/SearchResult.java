// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.SkippedCheck;
import java.util.List;
import java.util.Set;

/**
 * What the search of one topic has found, and where it has looked. Immutable.
 *
 * @param messages those that are in the topic come first, in its order
 * @param notes what was left out, although that is no failure since something was found
 * @param reachedBounds the bounds that have left something out
 * @param hasUnreadHeaders whether the headers of a wanted message were not read, so that the id
 *     under which a store recorded it may be unknown
 */
public record SearchResult(
    String topic,
    List<FoundMessage> messages,
    List<String> checked,
    List<SkippedCheck> unchecked,
    List<String> notes,
    Set<SearchControl.Bound> reachedBounds,
    boolean hasUnreadHeaders,
    int exitStatus) {

  boolean isComplete() {
    return unchecked.isEmpty() && !reachedBounds.contains(SearchControl.Bound.REST);
  }
}
