// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.cli.terminal.SkippedCheck;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the search of one topic has found, and where it has looked. Immutable.
 *
 * @param sightings grouped by message; those that are in the topic come first, in its order
 * @param unreadAfterRange is only a note if something was found, and otherwise counts as unchecked
 * @param searched what was searched completely for these messages
 * @param reachedBounds the bounds that have left something out
 * @param hasUnreadHeaders whether the headers of a wanted message were not read, so that the id
 *     under which a store recorded it may be unknown
 */
public record SearchResult(
    List<Sighting> sightings,
    List<String> checked,
    List<SkippedCheck> unchecked,
    Optional<SkippedCheck> unreadAfterRange,
    Set<Evidence> searched,
    Set<SearchControl.Bound> reachedBounds,
    boolean hasUnreadHeaders,
    int exitStatus) {

  /** The sightings of each message, in their order. */
  public Map<String, List<Sighting>> byId() {
    return sightings.stream()
        .collect(Collectors.groupingBy(Sighting::id, LinkedHashMap::new, Collectors.toList()));
  }

  /** Returns only where the search has looked. */
  public SearchResult withoutSightings() {
    return new SearchResult(
        List.of(),
        checked,
        unchecked,
        unreadAfterRange,
        searched,
        reachedBounds,
        hasUnreadHeaders,
        exitStatus);
  }
}
