// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.failure.DedupeFailed;
import io.bowline.consumer.engine.health.DedupeMeters;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.dedupe.Claim;
import io.bowline.dedupe.DedupeKey;
import io.bowline.dedupe.DedupeStore;
import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.inbox.engine.DeliveryHistory;
import io.bowline.inbox.engine.FurtherIds;
import io.bowline.message.Received;
import io.bowline.message.engine.DedupeIdResolver;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims each message in a dedupe store before its handler is called, and records it as processed
 * before it is acknowledged. Called by handler threads, except {@link #extendClaims}.
 */
public final class DedupeClaimTracker {
  private static final Logger log = LoggerFactory.getLogger(DedupeClaimTracker.class);

  private final DedupeStore store;
  private final String group;
  private final DedupeIdResolver identity;
  private final DedupeMeters meters;
  private final BooleanSupplier handlersStopped;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * The claims by which this consumer has reserved messages in the dedupe store. Each stays here
   * while its handler runs, and until the store has recorded the message as processed. Only
   * messages in memory have one.
   */
  private final Map<InFlightMessage, Claim> claimsByMessage = new ConcurrentHashMap<>();

  /** For those of these messages that have no id, the claims of their hashes. */
  private final Map<InFlightMessage, Claim> contentClaimsByMessage = new ConcurrentHashMap<>();

  /**
   * The claimed messages whose handlers have succeeded, but which the store has not yet recorded as
   * processed.
   */
  private final Set<InFlightMessage> handledButUnrecordedMessages = ConcurrentHashMap.newKeySet();

  /** The claims at the last call of {@link #extendClaims}. */
  private Set<Claim> claimsAtLastExtension = Set.of();

  /**
   * Creates the claims of one consumer.
   *
   * @param handlersStopped whether handlers were interrupted: their results are then ignored
   */
  public DedupeClaimTracker(
      DedupeStore store,
      String group,
      DedupeIdResolver identity,
      DedupeMeters meters,
      BooleanSupplier handlersStopped) {
    this.store = store;
    this.group = group;
    this.identity = identity;
    this.meters = meters;
    this.handlersStopped = handlersStopped;
  }

  /**
   * Claims the message, and returns whether to call the handler; if not, the message was processed
   * before.
   *
   * @throws ClaimBusy if another member is processing it
   * @throws DedupeFailed if the store did not answer
   * @throws Unprocessable if it is unknown whether it was processed
   */
  public boolean claimUnlessProcessed(InFlightMessage inFlight) {
    if (handledButUnrecordedMessages.contains(inFlight)) {
      return false;
    }
    releaseOwnedClaim(inFlight); // of a call that was broken off
    return switch (claim(inFlight)) {
      case Answer.Mine _ -> {
        if (inFlight.attempts.lastFailureClass() == ClaimBusy.class
            || inFlight.attempts.lastFailureClass() == DedupeFailed.class) {
          // The wait for the claim is over; other back-offs keep growing.
          inFlight.attempts.resetDeferralCount();
        }
        yield true;
      }
      case Answer.Busy busy -> {
        meters.claimedByOthers().increment();
        throw new ClaimBusy(busy.left());
      }
      case Answer.Done _ -> {
        meters.alreadyProcessed().increment();
        log.debug("{} was processed before, and is not handled again", inFlight.message);
        yield false;
      }
    };
  }

  private Answer claim(InFlightMessage inFlight) {
    Received message = inFlight.message;
    try {
      Optional<String> formerId = identity.formerDedupeIdOf(message);
      if (formerId.isPresent()) {
        // A store can look up an id only by claiming it.
        Answer former = claimId(message, formerId.get());
        if (!(former instanceof Answer.Mine mine)) {
          return former;
        }
        releaseClaim(inFlight, mine.claim());
      }
      String ownId = identity.dedupeIdOf(message);
      Answer answer =
          switch (claimId(message, ownId)) {
            case Answer.Mine own -> claimContentIfWithoutId(inFlight, own);
            case Answer.Done _ -> claimLetterOfFurtherGroup(inFlight, ownId);
            case Answer.Busy busy -> busy;
          };
      if (answer instanceof Answer.Mine mine) {
        claimsByMessage.put(inFlight, mine.claim());
      }
      return answer;
    } catch (Unprocessable inDoubt) {
      throw inDoubt;
    } catch (RuntimeException | Error failure) { // the store may be user code
      throw DedupeFailed.claimFailure(failure);
    }
  }

  /** Also claims the hash of a message that has no id, unless that is done. */
  private Answer claimContentIfWithoutId(InFlightMessage inFlight, Answer.Mine own) {
    Received message = inFlight.message;
    String contentId = FurtherIds.ofContent(message, identity.dedupeIdOf(message)).orElse(null);
    if (contentId == null) {
      return own;
    }
    claimsByMessage.put(inFlight, own.claim()); // if the store fails, the next call releases it
    Answer ofContent = claimId(message, contentId);
    if (ofContent instanceof Answer.Mine mine) {
      contentClaimsByMessage.put(inFlight, mine.claim());
      return own;
    }
    if (ofContent instanceof Answer.Done && !isInDoubt(inFlight, contentId)) {
      return own;
    }
    releaseOwnedClaim(inFlight);
    if (ofContent instanceof Answer.Done) {
      throw new Unprocessable(FurtherIds.describeDoubt(message));
    }
    return ofContent;
  }

  private boolean isInDoubt(InFlightMessage inFlight, String knownContentId) {
    if (inFlight.history() != DeliveryHistory.STORED_FIRST) {
      return inFlight.history() == DeliveryHistory.REPEATED;
    }
    Answer ofRedelivery =
        claimId(inFlight.message, FurtherIds.ofRedeliveredContent(knownContentId));
    if (ofRedelivery instanceof Answer.Mine unmarked) {
      releaseClaim(inFlight, unmarked.claim());
    }
    return ofRedelivery instanceof Answer.Done;
  }

  /** Claims a message whose own id is done, if it is a dead letter that may be another group's. */
  private Answer claimLetterOfFurtherGroup(InFlightMessage inFlight, String ownId) {
    FurtherIds.Letter letter = FurtherIds.ofLetter(inFlight.message, ownId).orElse(null);
    if (letter == null) {
      return new Answer.Done();
    }
    Answer ofMarker = claimId(inFlight.message, letter.marker());
    if (ofMarker instanceof Answer.Mine unmarked) {
      releaseClaim(inFlight, unmarked.claim());
      return new Answer.Done();
    }
    return ofMarker instanceof Answer.Done ? claimId(inFlight.message, letter.ofGroup()) : ofMarker;
  }

  /** Records the ids of a processed message beside that of its claim. */
  private void recordFurtherIds(InFlightMessage inFlight, Claim claim) {
    Received message = inFlight.message;
    Claim ofContent = contentClaimsByMessage.get(inFlight);
    if (ofContent != null) {
      if (inFlight.history() == DeliveryHistory.REPEATED) {
        recordId(FurtherIds.ofRedeliveredContent(ofContent.message().messageId()), claim);
      }
      store.done(ofContent);
    }
    FurtherIds.ofLetter(message, identity.dedupeIdOf(message)).stream()
        .flatMap(letter -> Stream.of(letter.ofGroup(), letter.marker()))
        .filter(id -> !id.equals(claim.message().messageId()))
        .forEach(id -> recordId(id, claim));
  }

  private void recordId(String id, Claim ofMessage) {
    store.done(new Claim(new DedupeKey(ofMessage.message().topic(), group, id), ofMessage.token()));
  }

  private Answer claimId(Received message, String id) {
    DedupeKey key = new DedupeKey(message.topic(), group, id);
    return Objects.requireNonNull(store.claim(key), "it answered nothing");
  }

  /**
   * Records a claimed message as processed, or releases its claim after a failure.
   *
   * @return why the message must not be acknowledged yet; null if it may be
   */
  public @Nullable Throwable completeClaim(InFlightMessage inFlight, @Nullable Throwable failure) {
    Claim claim = claimsByMessage.get(inFlight);
    if (claim == null) {
      return failure;
    }
    if (failure != null || handlersStopped.getAsBoolean()) {
      releaseOwnedClaim(inFlight);
      return failure;
    }
    handledButUnrecordedMessages.add(inFlight);
    boolean ours;
    try {
      recordFurtherIds(inFlight, claim);
      ours = store.done(claim);
    } catch (RuntimeException | Error unknown) { // the store may be user code
      return DedupeFailed.completionFailure(unknown);
    }
    handledButUnrecordedMessages.remove(inFlight);
    claimsByMessage.remove(inFlight);
    contentClaimsByMessage.remove(inFlight);
    if (!ours) {
      meters.possiblyProcessedTwice().increment();
      logPossibleDuplicate(inFlight);
    }
    return null;
  }

  private void logPossibleDuplicate(InFlightMessage inFlight) {
    throttledLog.warn(
        "{} may have been processed twice: its claim in {} expired before its handler finished,"
            + " and another member may have claimed it. Look for long pauses of this process and"
            + " failures of the store, or increase the lease of {}",
        inFlight.describeForLog(),
        store.memory(),
        store.lease());
  }

  private void releaseOwnedClaim(InFlightMessage inFlight) {
    Stream.of(contentClaimsByMessage.remove(inFlight), claimsByMessage.remove(inFlight))
        .flatMap(Stream::ofNullable)
        .forEach(claim -> releaseClaim(inFlight, claim));
  }

  private void releaseClaim(InFlightMessage inFlight, Claim claim) {
    try {
      Threads.runDespiteInterrupt(() -> store.release(claim));
    } catch (RuntimeException | Error failure) { // user code; the claim ends by itself
      throttledLog.warn(
          "The claim of {} could not be released in {}: the message waits until the claim"
              + " expires, within {}",
          inFlight.describeForLog(),
          store.memory(),
          store.lease(),
          failure);
    }
  }

  /**
   * Extends claims that already existed at the last call: so each is extended at least twice within
   * a lease, and quick handlers need no extension.
   */
  public void extendClaims() {
    Set<Claim> now = new HashSet<>();
    List<Claim> lasting = new ArrayList<>();
    claimsByMessage.forEach((inFlight, claim) -> {
      if (!inFlight.lane.isOpen() && !inFlight.isRunning()) {
        handledButUnrecordedMessages.remove(inFlight);
        contentClaimsByMessage.remove(inFlight);
        claimsByMessage.remove(inFlight, claim); // no handler here will continue with it
        return;
      }
      if (now.add(claim) && claimsAtLastExtension.contains(claim)) {
        lasting.add(claim);
        Optional.ofNullable(contentClaimsByMessage.get(inFlight)).ifPresent(lasting::add);
      }
    });
    claimsAtLastExtension = now;
    if (lasting.isEmpty()) {
      return;
    }
    try {
      store.extend(lasting);
    } catch (RuntimeException | Error failure) { // the store may be user code
      throttledLog.warn(
          "{} claims of group {} could not be extended in {}: messages whose handlers run longer"
              + " than the lease of {} may be processed twice",
          lasting.size(),
          group,
          store.memory(),
          store.lease(),
          failure);
    }
  }
}
