// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** What a broker answers, at once and alike for all lanes. */
final class ScriptedLookups implements Function<Set<Integer>, Map<Integer, LaneStartLookup>> {
  Uuid topic;
  @Nullable OffsetAndMetadata commit;

  /** Of the request for the commit. */
  @Nullable RuntimeException failure;

  long oldest;
  int leaderEpoch;

  ScriptedLookups(Uuid topic) {
    this.topic = topic;
  }

  @Override
  public Map<Integer, LaneStartLookup> apply(Set<Integer> lanes) {
    LaneStartLookup lookup =
        new LaneStartLookup(
            completedFuture(new SubscribedTopicMonitor.TopicSnapshot(topic, 2)),
            failure == null ? completedFuture(Optional.ofNullable(commit)) : failedFuture(failure),
            completedFuture(
                new LaneStartLookup.PartitionLogState(oldest, Optional.of(leaderEpoch))));
    return lanes.stream().collect(Collectors.toMap(lane -> lane, _ -> lookup));
  }
}
