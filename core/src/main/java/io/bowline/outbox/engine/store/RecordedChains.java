// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.store;

import io.bowline.message.engine.ConfirmedNumbers;
import io.bowline.report.SentMark.SentChain;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/**
 * The chains in which an outbox has sent its kept messages. The store has their numbers only under
 * a hash, so each chain is recorded too. A broker is named by its fingerprint. Thread-safe.
 */
public interface RecordedChains {
  /** A chain that is in use is recorded again after this time: 1 hour. */
  Duration RENEW_AFTER = Duration.ofHours(1);

  /** An outbox store that records chains. */
  interface Source {
    RecordedChains recordedChains();
  }

  void record(Collection<SentChain> chains, long broker);

  /** The chains on this broker. Forgets those of any broker whose numbers have been purged. */
  List<SentChain> readChains(long broker);

  /** The highest recorded numbers of each chain that has any. */
  List<ConfirmedNumbers> readNumbers(Collection<SentChain> chains);
}
