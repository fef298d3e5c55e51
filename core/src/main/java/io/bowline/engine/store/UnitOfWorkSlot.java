// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@link UnitOfWork} of work that is given to a transaction manager, which may repeat it. If
 * the manager has such an object, it also prepares and ends it. For one thread.
 */
public final class UnitOfWorkSlot {
  private @Nullable UnitOfWork own;

  /** Work that calls {@link #begin} in each of its transactions. */
  public interface Work<T extends @Nullable Object, E extends Exception> {
    T run(UnitOfWorkSlot slot) throws E;
  }

  /** Runs work that returns only if its last transaction is committed. */
  public static <T extends @Nullable Object, E extends Exception> T run(Work<T, E> work) throws E {
    UnitOfWorkSlot slot = new UnitOfWorkSlot();
    try {
      T result = work.run(slot);
      slot.end(true);
      return result;
    } finally {
      slot.end(false);
    }
  }

  /** Reports a new transaction. An earlier one has been rolled back. */
  public UnitOfWork begin(Optional<UnitOfWork> ofManager) {
    end(false);
    return ofManager.orElseGet(() -> own = new UnitOfWork());
  }

  /** Calls {@link UnitOfWork#prepareCommit()}, unless the manager does. */
  public void prepareCommit() throws Exception {
    if (own != null) {
      own.prepareCommit();
    }
  }

  /** Calls {@link UnitOfWork#end}, unless the manager does. */
  public void end(boolean isCommitted) {
    if (own != null) {
      own.end(isCommitted);
      own = null;
    }
  }
}
