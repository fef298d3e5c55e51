// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.engine.machine.Machine;
import io.bowline.inbox.engine.CommitWatch;
import io.bowline.inbox.engine.InboxCommit;
import io.bowline.inbox.engine.InboxCommit.Inbox;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The inbox commits of a subscription's messages that are finished but not acknowledged, each with
 * the server that is known to have it. Another server must show them before a handler runs there,
 * and before their messages are acknowledged. If it lacks one, all handlers are held. Bounded by
 * the messages in memory. Thread-safe.
 */
public final class UnacknowledgedCommits {
  private static final Logger log = LoggerFactory.getLogger(UnacknowledgedCommits.class);

  /** How often a held call looks whether its lane was given up. */
  private static final Duration LANE_CHECK_INTERVAL = Duration.ofMillis(20);

  private final IdentityHashMap<InboxCommit, Entry> entries = new IdentityHashMap<>();
  private final Map<Place, Integer> commitCountByPlace = new HashMap<>();

  /** What the gap store and each inbox have last answered together. For the polling thread. */
  private final Map<Inbox, ServerPair> lastServersByInbox = new HashMap<>();

  /** How many messages were moved into the retry store. No inbox can find those. */
  private int storedMessageCount;

  private volatile @Nullable Hold hold;

  private record Place(Inbox inbox, String server) {}

  private record ServerPair(String ofGapStore, String ofInbox) {}

  private static final class Entry {
    Place place;
    int messageCount;

    Entry(Place place) {
      this.place = place;
    }
  }

  /**
   * Why no handler may run.
   *
   * @param isLossProven false if the new server could not be asked
   */
  record Hold(boolean isLossProven, CountDownLatch lifted) {}

  /** Adds the commits of a message, before the next one of its key can run. */
  public void onFinished(InFlightMessage message) {
    if (isAtRisk(message)) {
      add(message);
    }
  }

  /** Removes the commits of a message that was acknowledged, or that no longer can be. */
  public void onSettled(InFlightMessage message) {
    if (isAtRisk(message)) {
      remove(message);
    }
  }

  private static boolean isAtRisk(InFlightMessage message) {
    return !message.inboxCommits.isEmpty() || isStored(message);
  }

  private static boolean isStored(InFlightMessage message) {
    return message.processingOutcome() == ProcessingOutcome.STORED;
  }

  private synchronized void add(InFlightMessage message) {
    storedMessageCount += isStored(message) ? 1 : 0;
    for (InboxCommit commit : message.inboxCommits) {
      Entry entry = entries.get(commit);
      if (entry == null) {
        entry = new Entry(new Place(commit.inbox(), commit.server()));
        entries.put(commit, entry);
        changeCount(entry.place, 1);
      }
      entry.messageCount++;
    }
  }

  private synchronized void remove(InFlightMessage message) {
    storedMessageCount -= isStored(message) ? 1 : 0;
    for (InboxCommit commit : message.inboxCommits) {
      Entry entry = entries.get(commit);
      if (entry != null && --entry.messageCount == 0) {
        entries.remove(commit);
        changeCount(entry.place, -1);
      }
    }
  }

  private void changeCount(Place place, int change) {
    commitCountByPlace.merge(place, change, (old, added) -> old + added == 0 ? null : old + added);
  }

  synchronized boolean isEmpty() {
    return entries.isEmpty();
  }

  private synchronized List<InboxCommit> findUnconfirmed(Inbox inbox, String server) {
    for (Place place : commitCountByPlace.keySet()) {
      if (isElsewhere(place, inbox, server)) {
        return entries.entrySet().stream()
            .filter(one -> isElsewhere(one.getValue().place, inbox, server))
            .map(Map.Entry::getKey)
            .toList();
      }
    }
    return List.of();
  }

  @SuppressWarnings("ReferenceEquality") // the very same object is meant
  private static boolean isElsewhere(Place place, Inbox inbox, String server) {
    return place.inbox == inbox && !place.server.equals(server);
  }

  private synchronized void confirm(List<InboxCommit> commits, String server) {
    for (InboxCommit commit : commits) {
      Entry entry = entries.get(commit);
      if (entry != null) {
        changeCount(entry.place, -1);
        entry.place = new Place(commit.inbox(), server);
        changeCount(entry.place, 1);
      }
    }
  }

  /** Holds the handlers, unless these commits were given up while they were looked for. */
  private synchronized void holdFor(List<InboxCommit> commits, boolean isLossProven) {
    if (hold == null && commits.stream().anyMatch(entries::containsKey)) {
      hold = new Hold(isLossProven, new CountDownLatch(1));
    }
  }

  /** Holds the handlers if the former server may be the only one that has a stored message. */
  synchronized void holdIfAnyMessageIsStored() {
    if (hold == null && storedMessageCount > 0) {
      hold = new Hold(false, new CountDownLatch(1));
    }
  }

  /**
   * Asks the inboxes for the commits that this server of the gap store did not take. An inbox with
   * a server of its own is asked again only when one of the two has changed.
   */
  void verifyAfterSaveOn(String server) {
    for (Inbox inbox : listInboxes()) {
      ServerPair last = lastServersByInbox.get(inbox);
      String expected = last != null && last.ofGapStore.equals(server) ? last.ofInbox : server;
      List<InboxCommit> commits = findUnconfirmed(inbox, expected);
      if (hold != null || commits.isEmpty()) {
        continue;
      }
      Optional<String> found;
      try {
        found = inbox.findServerWithAll(commits);
      } catch (RuntimeException unknown) {
        log.debug("An inbox cannot be asked for its last commits", unknown);
        holdFor(commits, false);
        return;
      }
      if (found.isPresent()) {
        confirm(commits, found.get());
        lastServersByInbox.put(inbox, new ServerPair(server, found.get()));
      } else {
        holdFor(commits, true);
      }
    }
  }

  private synchronized List<Inbox> listInboxes() {
    return commitCountByPlace.keySet().stream().map(Place::inbox).distinct().toList();
  }

  /** Null unless the handlers are held. */
  @Nullable Hold hold() {
    return hold;
  }

  /** Gives up the commits, since their messages cannot be delivered again, and lifts the hold. */
  synchronized void acceptLoss(Hold ended) {
    entries.clear();
    commitCountByPlace.clear();
    hold = null;
    ended.lifted.countDown();
  }

  /** What the inboxes of a call with these messages ask and report. */
  public CommitWatch watchCall(List<InFlightMessage> messages, Machine machine) {
    return new CommitWatch() {
      @Override
      public <X extends Exception> boolean mayRunOn(Inbox inbox, String server, Lookup<X> lookup)
          throws X {
        List<InboxCommit> commits = findUnconfirmed(inbox, server);
        if (hold == null && !commits.isEmpty()) {
          if (lookup.hasAll(commits)) {
            confirm(commits, server);
          } else {
            holdFor(commits, true);
          }
        }
        return hold == null;
      }

      /* A call that ended earlier would be deferred, and a retry store could run it too soon. */
      @Override
      public boolean awaitEndOfHold() {
        Hold current = hold;
        try {
          while (messages.getFirst().lane.isOpen()) {
            if (current == null || machine.await(current.lifted, LANE_CHECK_INTERVAL)) {
              return true;
            }
          }
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
        }
        return false;
      }

      @Override
      public void onCommitted(InboxCommit commit) {
        for (InFlightMessage message : messages) {
          List<InboxCommit> all = new ArrayList<>(message.inboxCommits);
          all.add(commit);
          message.inboxCommits = all;
        }
      }
    };
  }
}
