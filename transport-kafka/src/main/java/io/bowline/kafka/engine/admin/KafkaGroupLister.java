// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.admin;

import io.bowline.kafka.engine.connect.KafkaAdminCalls;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.common.KafkaFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lists the groups of each type: Kafka's list of consumer groups leaves out streams groups and
 * share groups. It asks for the list once, so it serves one operation. Confined to one thread.
 */
final class KafkaGroupLister {
  /** Clients before 4.1 see only consumer groups. */
  private static final boolean CLIENT_SEES_ALL_TYPES =
      Arrays.stream(Admin.class.getMethods())
          .anyMatch(method -> method.getName().equals("describeStreamsGroups"));

  private final Admin admin;
  private final Duration requestTimeout;
  private final String tried;
  private @Nullable Map<String, String> protocolsByGroup;

  /**
   * @param tried what the caller is doing, for errors
   */
  KafkaGroupLister(Admin admin, Duration requestTimeout, String tried) {
    this.admin = admin;
    this.requestTimeout = requestTimeout;
    this.tried = tried;
  }

  /** Whether the cluster allows types of groups that this client cannot see. */
  boolean mayOverlookGroups() {
    return !CLIENT_SEES_ALL_TYPES
        && await(admin.describeFeatures().featureMetadata()).finalizedFeatures().entrySet().stream()
            .filter(feature -> feature.getValue().maxVersionLevel() > 0)
            .map(Map.Entry::getKey)
            .anyMatch(List.of("streams.version", "share.version")::contains);
  }

  /** The groups that may have committed offsets. */
  List<String> listCommittingGroups() {
    return listGroups(protocol -> !protocol.equals("share"));
  }

  /** The consumer groups whose members have partitions of the topic. */
  List<String> listConsumerGroupsOn(String topic) {
    // A group that only commits has no protocol.
    List<String> groups = listGroups(List.of("consumer", "")::contains);
    return await(admin.describeConsumerGroups(groups).all()).values().stream()
        .filter(group ->
            group.members().stream()
                .flatMap(member -> member.assignment().topicPartitions().stream())
                .anyMatch(partition -> partition.topic().equals(topic)))
        .map(group -> group.groupId())
        .toList();
  }

  /** The streams groups whose topology reads the topic. */
  List<String> listStreamsGroupsOn(String topic) {
    List<String> groups = listGroups("streams"::equals);
    if (groups.isEmpty()) {
      return groups;
    }
    return await(admin.describeStreamsGroups(groups).all()).values().stream()
        .filter(group ->
            group.subtopologies().stream().anyMatch(part -> part.sourceTopics().contains(topic)))
        .map(group -> group.groupId())
        .toList();
  }

  /**
   * The share groups that have a position in the topic, which they get with its first assignment.
   */
  List<String> listShareGroupsOn(String topic) {
    List<String> groups = listGroups("share"::equals);
    if (groups.isEmpty()) {
      return groups;
    }
    Map<String, ListShareGroupOffsetsSpec> all =
        groups.stream().collect(Collectors.toMap(id -> id, _ -> new ListShareGroupOffsetsSpec()));
    return await(admin.listShareGroupOffsets(all).all()).entrySet().stream()
        .filter(
            group -> group.getValue().keySet().stream().anyMatch(at -> at.topic().equals(topic)))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Filters here, since older brokers refuse a filter by type. */
  private List<String> listGroups(Predicate<String> hasProtocol) {
    if (protocolsByGroup == null) {
      protocolsByGroup = fetchProtocolsByGroup();
    }
    return protocolsByGroup.entrySet().stream()
        .filter(group -> hasProtocol.test(group.getValue()))
        .map(Map.Entry::getKey)
        .toList();
  }

  @SuppressWarnings({"deprecation", "removal"}) // older clients have no listGroups
  private Map<String, String> fetchProtocolsByGroup() {
    Map<String, String> protocols = new TreeMap<>();
    if (CLIENT_SEES_ALL_TYPES) {
      await(admin.listGroups().all())
          .forEach(group -> protocols.put(group.groupId(), group.protocol()));
    } else {
      await(admin.listConsumerGroups().all())
          .forEach(group -> protocols.put(group.groupId(), "consumer"));
    }
    return protocols;
  }

  private <T> T await(KafkaFuture<T> answer) {
    return KafkaAdminCalls.await(answer, requestTimeout, tried);
  }
}
