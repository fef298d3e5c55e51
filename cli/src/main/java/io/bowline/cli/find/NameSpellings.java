// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.find;

import io.bowline.transport.BrokerAdmin;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;

/**
 * Compares the names of topics and groups by their {@linkplain BrokerAdmin#spellings spellings}.
 * The broker's list, an operator and a service may each use another one. Immutable.
 */
public final class NameSpellings {
  /** For use without a broker: each name has one spelling. */
  public static final NameSpellings EXACT = new NameSpellings(List::of);

  /** The most spellings of a name under which a store is asked: all those of a name with 3 dots. */
  private static final int MAX_SPELLINGS_IN_STORES = 8;

  private final Function<String, List<String>> spellings;

  private NameSpellings(Function<String, List<String>> spellings) {
    this.spellings = spellings;
  }

  public static NameSpellings of(BrokerAdmin admin) {
    return new NameSpellings(admin::spellings);
  }

  /** The spelling that is shown. */
  public String usual(String name) {
    return spellings.apply(name).getFirst();
  }

  public boolean areSame(String name, String other) {
    return name.equals(other) || usual(name).equals(usual(other));
  }

  /** The names under which a store may have recorded these topics or groups. */
  public List<String> inStores(Collection<String> names) {
    return names.stream()
        .flatMap(name -> spellings.apply(name).stream().limit(MAX_SPELLINGS_IN_STORES))
        .distinct()
        .toList();
  }
}
