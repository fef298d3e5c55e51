// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Searches a failure and its causes: the first 32, since causes can form a circle. Pure. */
public final class CauseChain {
  private static final int MAX_DEPTH = 32;

  private CauseChain() {}

  /** The failure, then its cause, and so on. */
  public static List<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_DEPTH).toList();
  }

  /** The first of this type among the failure and its causes. */
  public static <T> Optional<T> find(Throwable failure, Class<T> type) {
    return of(failure).stream().filter(type::isInstance).map(type::cast).findFirst();
  }

  /** Whether the failure or one of its causes has one of these types. */
  public static boolean containsAnyOf(Throwable failure, Class<?>... types) {
    return Stream.of(types).anyMatch(type -> find(failure, type).isPresent());
  }

  /** The innermost cause, or the failure itself if it has none. */
  public static Throwable root(Throwable failure) {
    List<Throwable> all = of(failure);
    return all.getLast();
  }
}
