// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.engine.LogSafeText;
import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/** The requests that only the trimming of a topic needs. Thread-safe. */
record KafkaTrimRequests(Admin admin, Duration requestTimeout) {
  boolean mayDeleteRecords(String topic) {
    DescribeTopicsOptions options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
    return await(admin.describeTopics(List.of(topic), options).allTopicNames(), topic)
        .values()
        .stream()
        .anyMatch(described -> allows(described.authorizedOperations(), AclOperation.DELETE));
  }

  /**
   * Lists the groups whose members read the topic, which need not have committed yet.
   *
   * @throws TransportException REFUSED unless the login may see every group. Kafka silently leaves
   *     groups out of its list otherwise. Also REFUSED if the topic may have a reader whose
   *     position no commit shows
   */
  List<String> listGroupsWithMembersOn(String topic, KafkaGroupLister groups) {
    DescribeClusterOptions options = new DescribeClusterOptions().includeAuthorizedOperations(true);
    if (!allows(
        await(admin.describeCluster(options).authorizedOperations(), topic),
        AclOperation.DESCRIBE)) {
      throw new TransportException(
          Verdict.REFUSED,
          "Kafka may hide groups that still need the records of topic %s. Grant the login DESCRIBE on the cluster and on all groups"
              .formatted(topic));
    }
    if (groups.mayOverlookGroups()) {
      throw new TransportException(
          Verdict.REFUSED,
          "This Kafka client cannot see the streams groups and share groups that may still need the records of topic %s. Use kafka-clients 4.1 or later, or the command line"
              .formatted(topic));
    }
    List<String> shareGroups = groups.listShareGroupsOn(topic);
    if (!shareGroups.isEmpty()) {
      throw new TransportException(
          Verdict.REFUSED,
          "Share group %s may still need the records of topic %s. Set the topic's retention.ms, so that Kafka deletes them"
              .formatted(LogSafeText.formatList(shareGroups), topic));
    }
    return Stream.concat(
            groups.listConsumerGroupsOn(topic).stream(), groups.listStreamsGroupsOn(topic).stream())
        .toList();
  }

  void deleteBefore(String topic, Map<Integer, Long> positions) {
    Map<TopicPartition, RecordsToDelete> records = new HashMap<>();
    positions.forEach((lane, position) ->
        records.put(new TopicPartition(topic, lane), RecordsToDelete.beforeOffset(position)));
    await(admin.deleteRecords(records).all(), topic);
  }

  private static boolean allows(@Nullable Set<AclOperation> granted, AclOperation operation) {
    return granted != null && granted.contains(operation);
  }

  private <T> T await(KafkaFuture<T> answer, String topic) {
    return KafkaAdminCalls.await(answer, requestTimeout, describeTrimming(topic));
  }

  static String describeTrimming(String topic) {
    return "Trimming topic " + topic + " on Kafka";
  }
}
