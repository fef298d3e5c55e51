// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.Unprocessable;
import io.bowline.message.Undecodable;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Which failures are retried: the closest superclass of the thrown exception that is named decides.
 * If none is named, it is retried. Immutable and pure.
 */
public final class HandlerFailureClassifier {
  /** Only failures that no retry can fix are fatal. */
  public static final HandlerFailureClassifier DEFAULT =
      new HandlerFailureClassifier(
          Map.of(Unprocessable.class, true, Undecodable.class, true), null);

  private final Map<Class<?>, Boolean> isFatalByClass;
  private final @Nullable Predicate<Throwable> deadLetterRoutePredicate;

  private HandlerFailureClassifier(
      Map<Class<?>, Boolean> isFatalByClass,
      @Nullable Predicate<Throwable> deadLetterRoutePredicate) {
    this.deadLetterRoutePredicate = deadLetterRoutePredicate;
    this.isFatalByClass = isFatalByClass;
  }

  /**
   * A copy in which these classes are fatal, or retryable.
   *
   * @throws IllegalArgumentException if none is named, or one was named as the opposite
   */
  public HandlerFailureClassifier withClasses(
      boolean isFatal, List<Class<? extends Throwable>> types) {
    if (types.isEmpty()) {
      throw new IllegalArgumentException("At least one class of failures is to be named");
    }
    Map<Class<?>, Boolean> all = new HashMap<>(isFatalByClass);
    for (Class<? extends Throwable> type : types) {
      Boolean before = all.put(type, isFatal);
      if (before != null && before != isFatal) {
        throw new IllegalArgumentException(
            type.getName() + " cannot be both fatal and retryable: name it once");
      }
    }
    return new HandlerFailureClassifier(Collections.unmodifiableMap(all), deadLetterRoutePredicate);
  }

  /** Whether a retry cannot help. */
  public boolean isFatal(Throwable failure) {
    return fatalClassOf(failure) != null;
  }

  /** The named class that makes a failure fatal; null if it is retried. */
  public @Nullable Class<?> fatalClassOf(Throwable failure) {
    for (Class<?> type = failure.getClass(); type != null; type = type.getSuperclass()) {
      Boolean said = isFatalByClass.get(type);
      if (said != null) {
        return said ? type : null;
      }
    }
    return null;
  }

  /** A copy in which these failures may end in the dead-letter route of a queue. */
  public HandlerFailureClassifier withDeadLetterRoutePredicate(Predicate<Throwable> failures) {
    return new HandlerFailureClassifier(isFatalByClass, failures);
  }

  public boolean mayUseDeadLetterRoute(Throwable failure) {
    return deadLetterRoutePredicate != null && deadLetterRoutePredicate.test(failure);
  }

  public boolean hasDeadLetterRoutePredicate() {
    return deadLetterRoutePredicate != null;
  }
}
