// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport.engine;

import io.bowline.message.DeadLetterRecords;
import io.bowline.message.Received;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The records of dead letters that the running consumers of one connection keep. A discard on that
 * connection uses them, so that a service need not name its own database. Thread-safe.
 */
public final class LocalLetterRecords {
  private final List<Owner> owners = new CopyOnWriteArrayList<>();

  /** A consumer that may record its letters. */
  public interface Owner {
    /** Empty unless it has recorded this letter. */
    Optional<? extends DeadLetterRecords> recordsOf(Received letter);
  }

  /** Adds a consumer, and returns what removes it. */
  public Runnable register(Owner owner) {
    owners.add(owner);
    return () -> owners.remove(owner);
  }

  /** Empty unless a running consumer has recorded this letter. */
  public Optional<DeadLetterRecords> recordsOf(Received letter) {
    return owners.stream()
        .<DeadLetterRecords>flatMap(owner -> owner.recordsOf(letter).stream())
        .findFirst();
  }
}
