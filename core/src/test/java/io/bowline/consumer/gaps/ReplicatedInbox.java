// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.gaps;

import io.bowline.consumer.Postponed;
import io.bowline.inbox.engine.CommitWatch;
import io.bowline.inbox.engine.HandlerCallContext;
import io.bowline.inbox.engine.InboxCommit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** An inbox of texts whose database can fail over, and lose some of them. Thread-safe. */
final class ReplicatedInbox implements InboxCommit.Inbox {
  /** The texts that have taken effect, in that order. */
  final List<String> effects = new CopyOnWriteArrayList<>();

  final AtomicInteger lookups = new AtomicInteger();
  volatile String server = "primary";
  volatile boolean failsLookups;

  private record Commit(ReplicatedInbox inbox, String server, String text) implements InboxCommit {}

  void process(String text) {
    CommitWatch watch = Objects.requireNonNull(HandlerCallContext.commitWatch());
    String answering = server;
    while (!watch.mayRunOn(this, answering, this::hasAll)) {
      if (!watch.awaitEndOfHold()) {
        throw new Postponed("held");
      }
    }
    if (!effects.contains(text)) {
      effects.add(text);
    }
    watch.onCommitted(new Commit(this, answering, text));
  }

  private boolean hasAll(List<InboxCommit> commits) {
    lookups.incrementAndGet();
    return commits.stream().allMatch(commit -> effects.contains(((Commit) commit).text));
  }

  @Override
  public Optional<String> findServerWithAll(List<InboxCommit> commits) {
    if (failsLookups) {
      throw new IllegalStateException("The database is away");
    }
    return Optional.of(server).filter(_ -> hasAll(commits));
  }
}
