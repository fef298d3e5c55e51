// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.check;

import io.bowline.cli.prove.ledger.Entry;
import io.bowline.cli.prove.ledger.LedgerReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** The gaps that members reported. A gap is false if a member received one of its numbers. */
final class ReportedGaps {
  private record Range(long lane, long from, long to) {}

  private final Map<Long, Set<Range>> byChain = new HashMap<>();

  void add(long chain, long lane, long from, long to) {
    byChain.computeIfAbsent(chain, unused -> new HashSet<>()).add(new Range(lane, from, to));
  }

  long count() {
    return byChain.values().stream().mapToLong(Set::size).sum();
  }

  /**
   * Reads the ledger again, since numbers arrive before and after their report. Returns how many
   * gaps are false.
   */
  long refute(Path ledger, Consumer<Contradiction> found) throws IOException {
    long before = count();
    if (before > 0) {
      new LedgerReader(ledger)
          .readNew(
              entry -> {
                if (entry.kind() == Entry.Kind.RECEIVED) {
                  refute(entry.values()[0], entry.values()[1], entry.values()[2], found);
                }
              });
    }
    return before - count();
  }

  private void refute(long message, long chain, long number, Consumer<Contradiction> found) {
    for (Iterator<Range> gaps = byChain.getOrDefault(chain, Set.of()).iterator();
        gaps.hasNext(); ) {
      Range gap = gaps.next();
      if (number > 0 && gap.from <= number && number <= gap.to) {
        gaps.remove();
        found.accept(
            new Contradiction(
                Promise.GAPS_REAL,
                message,
                "arrived as number %s of lane %s, but %s to %s were reported as lost"
                    .formatted(number, gap.lane, gap.from, gap.to)));
      }
    }
  }
}
