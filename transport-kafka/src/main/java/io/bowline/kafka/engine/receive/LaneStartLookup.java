// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.receive;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * The look-ups that decide at which offset reading of a lane starts. Each arrives or fails by
 * itself, in bounded time.
 *
 * @param commit of the group; empty if it has none
 */
public record LaneStartLookup(
    CompletableFuture<SubscribedTopicMonitor.TopicSnapshot> topic,
    CompletableFuture<Optional<OffsetAndMetadata>> commit,
    CompletableFuture<PartitionLogState> log) {

  /**
   * A partition as its leader reports it.
   *
   * @param oldestOffset the first offset that retention has left
   * @param leaderEpoch the present one; empty if the broker has none
   */
  public record PartitionLogState(long oldestOffset, Optional<Integer> leaderEpoch) {}
}
