// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * Marks the background work of one component that owns leases, which must not wait long for the
 * connections of a store. A store may fetch them on other threads, and pass them among the threads
 * of one owner. So the work of the application's threads, whose state may select a database, is
 * never marked. Thread-safe.
 */
public final class LeaseOwner {
  private static final ScopedValue<LeaseOwner> CURRENT = ScopedValue.newInstance();

  /** The owner for which the calling thread works. */
  public static Optional<LeaseOwner> current() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
  }

  public <T> T call(Supplier<T> work) {
    return ScopedValue.where(CURRENT, this).call(work::get);
  }

  public Runnable mark(Runnable work) {
    return () -> ScopedValue.where(CURRENT, this).run(work);
  }

  /** A factory of threads that work only for this owner. */
  public ThreadFactory markThreads(ThreadFactory factory) {
    return task -> factory.newThread(mark(task));
  }
}
