// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.console;

import io.bowline.cli.repair.GapEvidence;
import io.bowline.cli.repair.Outboxes;
import io.bowline.gap.Gap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Finds the outboxes of the console's stores that have the messages of gaps. Thread-safe. */
record GapOutboxFinder(ConsoleStores stores) {
  /** An entry of the list from which an operator chooses the outbox of a resend. */
  record Choice(ConsoleStores.CachedStore store, String name) {
    String formValue() {
      return store.index() + ":" + name;
    }

    String label() {
      return PageFormatter.formatName(name) + " in " + store.queryCache().displayAddress();
    }
  }

  /** Asks the stores through their caches. One that does not answer leaves a notice on the page. */
  Function<Gap, List<Choice>> findForPage(PageContext page, List<Gap> gaps) {
    List<Map<Gap, Map<Choice, GapEvidence>>> answers =
        sqlStores().stream()
            .flatMap(store ->
                page
                    .queryWithCache(
                        store.queryCache(),
                        List.of("outboxes of gaps", gaps),
                        PageContext.DEFAULT_CACHE_TIME,
                        () -> readEvidenceOfAll(store, gaps))
                    .stream())
            .toList();
    return gap -> {
      Map<Choice, GapEvidence> evidence = new LinkedHashMap<>();
      answers.forEach(answer -> evidence.putAll(answer.getOrDefault(gap, Map.of())));
      return GapEvidence.strongest(evidence);
    };
  }

  private List<ConsoleStores.CachedStore> sqlStores() {
    return stores.all().stream().filter(ConsoleStores.CachedStore::isSql).toList();
  }

  private static Map<Gap, Map<Choice, GapEvidence>> readEvidenceOfAll(
      ConsoleStores.CachedStore store, List<Gap> gaps) {
    return gaps.stream()
        .distinct()
        .collect(Collectors.toMap(gap -> gap, gap -> readEvidence(store, gap)));
  }

  private static Map<Choice, GapEvidence> readEvidence(ConsoleStores.CachedStore store, Gap gap) {
    Outboxes outboxes = store.store().outboxes();
    Map<Choice, GapEvidence> evidence = new LinkedHashMap<>();
    for (String name : GapEvidence.listOutboxes(outboxes)) {
      evidence.put(new Choice(store, name), GapEvidence.find(outboxes, name, gap));
    }
    return evidence;
  }
}
