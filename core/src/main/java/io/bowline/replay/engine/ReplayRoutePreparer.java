// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay.engine;

import io.bowline.engine.BoundedMap;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.engine.EarlierLetterHeaders;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.LetterQueues;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Prepares the broker's routes by which replayed dead letters reach their group, and finds out
 * which letters other groups still need. Confined to one thread.
 */
final class ReplayRoutePreparer {
  private static final int MAX_CACHED_TOPICS = 1_000;

  private final Optional<LetterQueues> queues;
  private final BrokerAdmin admin;
  private final ReplayRequest request;
  private final Predicate<Received> isLastCopy;
  private final Map<String, Optional<TransportException>> refusalsByTopic =
      new BoundedMap<>(MAX_CACHED_TOPICS);

  ReplayRoutePreparer(Transport transport, ReplayRequest request) {
    this.queues = transport.capability(LetterQueues.class);
    this.admin = transport.admin();
    this.request = request;
    this.isLastCopy =
        queues.map(all -> all.lastCopies(request.topic(), request.group())).orElse(_ -> false);
  }

  /**
   * Whether this is a dead letter of another group, which that group can read without this copy.
   *
   * @throws TransportException if that cannot be found out
   */
  boolean isRedundantCopyOfOtherGroup(Received letter) {
    return request.isOfOtherGroup(letter) && !isLastCopy.test(letter);
  }

  /**
   * Prepares the route from the letter's original topic to the group.
   *
   * @return the refusal, if there is no such route
   * @throws TransportException if the broker did not answer
   */
  Optional<TransportException> prepareRoute(Received letter) {
    // A message that goes to all groups of its first topic needs no route to the group that failed
    // on its dead letter.
    boolean namesGroup = letter.headers().containsKey(DeadLetterHeaders.GROUP);
    boolean readsTarget =
        request.isOnlyForGroup(letter)
            || (namesGroup && EarlierLetterHeaders.namesTopicOfFailure(letter.headers()));
    return request
        .targetTopic(letter)
        .filter(_ -> readsTarget)
        .flatMap(topic -> refusalsByTopic.computeIfAbsent(topic, this::createRouteOrRefusal))
        .filter(_ -> namesGroup); // any other letter may be that of a plain client
  }

  /** Whether the listeners of the dead-letter topic need no copy that a replay writes back. */
  boolean haveListenersTheirOwnCopy(Received letter) {
    return !request.isOfOtherGroup(letter)
        && queues.filter(all -> all.mayShareQueue(request.topic(), request.group())).isEmpty();
  }

  private Optional<TransportException> createRouteOrRefusal(String topic) {
    try {
      queues.ifPresent(all -> all.routeReplays(topic, request.group()));
      return Optional.empty();
    } catch (TransportException failure) {
      if (failure.verdict() != Verdict.REFUSED) {
        throw failure;
      }
      return Optional.of(failure);
    }
  }

  /**
   * Whether a filter of the broker may drop a replayed message: see {@link
   * BrokerAdmin#filtersStoredMessages}.
   */
  boolean mayBrokerFilterReplays() {
    return admin.filtersStoredMessages();
  }
}
