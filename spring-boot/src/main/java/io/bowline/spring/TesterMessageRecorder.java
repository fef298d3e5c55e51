// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.consumer.HandleContext;
import io.bowline.consumer.engine.framework.TagFilteringConsumer;
import io.bowline.message.Message;
import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.producer.SendContext;
import io.bowline.transport.Receipt;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** What an application under test sends and handles, taken from its observations. Thread-safe. */
final class TesterMessageRecorder implements ObservationHandler<Observation.Context> {
  /** The most messages that are kept, of those sent and of those handled. */
  static final int MAX_RECORDED_MESSAGES = 100_000;

  private final List<Received> confirmedMessages = new ArrayList<>();

  /** The number of sends in flight, by topic. */
  private final Map<String, Integer> inFlightByTopic = new TreeMap<>();

  /** Whether each message that a group has begun is finished: handled or dead-lettered. */
  private final Map<DeliveryKey, Boolean> isFinishedByDelivery = new HashMap<>();

  /** The last exception of a handler, by topic and group. */
  private final Map<List<String>, String> lastFailureByTopicAndGroup = new HashMap<>();

  private long endedSendCount;
  private boolean overflowed;

  private record DeliveryKey(String topic, String group, String id) {
    static DeliveryKey of(HandleContext call) {
      return new DeliveryKey(call.message().topic(), call.receiver().group(), call.message().id());
    }
  }

  /**
   * A recorded message, with what text cannot represent: its binary headers, and whether it has a
   * body.
   */
  private record RecordedMessage(Origin origin, Message message) implements Received.Source {
    @Override
    public RawMessage raw() {
      RawMessage own =
          message.raw().orElseGet(() -> RawMessage.ofText(message.key().orElse(null), Map.of()));
      List<RawMessage.Header> headers = new ArrayList<>(own.headers());
      headers.addAll(RawMessage.ofText(null, own.rest(message.headers())).headers());
      return new RawMessage(own.key(), headers, own.hasBody(), own.properties());
    }
  }

  @Override
  public boolean supportsContext(Observation.Context context) {
    return context instanceof SendContext || context instanceof HandleContext;
  }

  @Override
  public synchronized void onStart(Observation.Context context) {
    if (context instanceof SendContext send) {
      inFlightByTopic.merge(send.message().topic(), 1, Integer::sum);
    } else if (context instanceof HandleContext call
        && hasRoomElseFlagOverflow(isFinishedByDelivery.size())) {
      isFinishedByDelivery.put(DeliveryKey.of(call), false);
    }
  }

  @Override
  public synchronized void onStop(Observation.Context context) {
    if (context instanceof SendContext send) {
      endedSendCount++;
      inFlightByTopic.computeIfPresent(send.message().topic(), (_, n) -> n == 1 ? null : n - 1);
      send.receipt().ifPresent(receipt -> recordConfirmed(send.message(), receipt));
    } else if (context instanceof HandleContext call) {
      DeliveryKey handling = DeliveryKey.of(call);
      Throwable failure = call.getError();
      isFinishedByDelivery.replace(handling, failure == null);
      if (failure != null) {
        lastFailureByTopicAndGroup.put(List.of(handling.topic, handling.group), failure.toString());
      }
    }
  }

  private void recordConfirmed(Message message, Receipt receipt) {
    if (hasRoomElseFlagOverflow(confirmedMessages.size())) {
      Origin at =
          new Origin(message.topic(), receipt.lane(), receipt.position(), receipt.messageId());
      String key = message.key().orElse(null);
      confirmedMessages.add(
          Received.of(new RecordedMessage(at, message), key, message.headers(), message.body()));
    }
  }

  private boolean hasRoomElseFlagOverflow(int size) {
    overflowed |= size >= MAX_RECORDED_MESSAGES;
    return !overflowed;
  }

  synchronized List<Received> messagesSentTo(String topic) {
    if (overflowed) {
      throw new IllegalStateException(
          "More than %d messages were sent or handled, and the later ones were not recorded: call clear() in between"
              .formatted(MAX_RECORDED_MESSAGES));
    }
    return confirmedMessages.stream().filter(message -> message.topic().equals(topic)).toList();
  }

  /** How many sends have ended so far, with any outcome. */
  synchronized long endedSendCount() {
    return endedSendCount;
  }

  /** The number of sends in flight, by topic. */
  synchronized Map<String, Integer> inFlightByTopic() {
    return new TreeMap<>(inFlightByTopic);
  }

  /**
   * Counts the messages that this application sent or began to handle, and that its consumer of the
   * group has not finished.
   */
  synchronized long countUnfinished(String topic, String group, TagFilteringConsumer filter) {
    if (overflowed) {
      return 0;
    }
    Set<DeliveryKey> known = new HashSet<>(isFinishedByDelivery.keySet());
    messagesSentTo(topic).stream()
        .filter(message -> filter.acceptsTag(message.tag().or(message::type).orElse(null)))
        .forEach(message -> known.add(new DeliveryKey(topic, group, message.id())));
    return known.stream()
        .filter(one -> one.topic.equals(topic) && one.group.equals(group))
        .filter(one -> !isFinishedByDelivery.getOrDefault(one, false))
        .count();
  }

  synchronized Optional<String> lastFailure(String topic, String group) {
    return Optional.ofNullable(lastFailureByTopicAndGroup.get(List.of(topic, group)));
  }

  synchronized void clear() {
    confirmedMessages.clear();
    isFinishedByDelivery.clear();
    lastFailureByTopicAndGroup.clear();
    overflowed = false;
  }
}
