// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import io.bowline.engine.Internal;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Starts something that needs a broker, and retries until it has started.
 *
 * @deprecated internal; the Spring Boot starter and durable producers start without a broker by
 *     themselves
 * @hidden
 */
@Internal
@Deprecated
public final class LateStart<T extends AutoCloseable> implements AutoCloseable {
  public static final Duration TRIED_AT_LEAST_EVERY = io.bowline.engine.LateStart.MAX_RETRY_DELAY;

  private final io.bowline.engine.LateStart<T> delegate;

  private LateStart(io.bowline.engine.LateStart<T> delegate) {
    this.delegate = delegate;
  }

  public static <T extends AutoCloseable> LateStart<T> of(
      String description, Supplier<? extends T> start) {
    return new LateStart<T>(io.bowline.engine.LateStart.of(description, start));
  }

  public static <T extends AutoCloseable> LateStart<T> keepingAlive(
      String description, Supplier<? extends T> start) {
    return new LateStart<T>(io.bowline.engine.LateStart.startKeepingJvmAlive(description, start));
  }

  public static <T extends AutoCloseable> LateStart<T> now(
      String description, Supplier<? extends T> start) {
    return new LateStart<T>(io.bowline.engine.LateStart.startNow(description, start));
  }

  public Optional<T> started() {
    return delegate.startedResource();
  }

  public Optional<Throwable> failure() {
    return delegate.lastFailure();
  }

  public void retryNow() {
    delegate.retryNow();
  }

  @Override
  public void close() {
    delegate.close();
  }

  @Override
  public String toString() {
    return delegate.toString();
  }
}
