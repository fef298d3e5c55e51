// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Fact;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.transport.engine.QueueInspection.QueueReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads facts from the management API. A failed request gives an unknown fact. An instance serves
 * one call or one audit, on one thread.
 */
final class ManagementApi {
  private static final int UNAUTHORIZED = 401;
  private static final int NOT_FOUND = 404;
  private static final int HEALTH_CHECK_FAILED_STATUS = 503;
  private static final String ALTERNATE_EXCHANGE = "alternate-exchange";
  private static final String MONITORING_TAG_ADVICE =
      "give this user the tag monitoring, and a right on the virtual host";
  private static final String POLICYMAKER_TAG_ADVICE =
      "give this user the tags monitoring and policymaker";
  static final String CHECK_ADDRESS_ADVICE =
      "see that property management leads to RabbitMQ's management API";

  private final ManagementClient client;
  private final String vhost;
  private final QueueMapping mapping;

  private final QueueListing listing;

  /** What the clients of one audit have listed. Its lock keeps that in step with their list. */
  private static final class QueueListing {
    /** Null until there is a list. */
    @Nullable Set<String> names;
  }

  /**
   * A queue whose policies have not been worked out yet.
   *
   * @param wanted whether it is one of those that the list was fetched for
   */
  record ListedQueue(String name, boolean wanted, ParsedJsonValue description) {
    boolean isTemporary() {
      return description.get("exclusive").isTrue() || description.get("auto_delete").isTrue();
    }
  }

  private interface ApiRequest<T> {
    T execute() throws IOException, InterruptedException;
  }

  ManagementApi(ManagementClient client, RabbitSettings settings) {
    this(client, settings.vhost(), settings.queueMapping(), new QueueListing());
  }

  private ManagementApi(
      ManagementClient client, String vhost, QueueMapping mapping, QueueListing listing) {
    this.client = client;
    this.vhost = vhost;
    this.mapping = mapping;
    this.listing = listing;
  }

  /** A copy for another thread of the same audit: see {@link ManagementClient#forAnotherThread}. */
  ManagementApi forAnotherThread() {
    return new ManagementApi(client.forAnotherThread(), vhost, mapping, listing);
  }

  /** The queues to which a topic routes, and those that the address names for it. */
  Fact<List<RabbitQueueInfo>> queues(String topic) {
    return listQueues(topic)
        .then(all -> readSettings(all.stream().filter(ListedQueue::wanted).toList()));
  }

  /** All queues of the virtual host, with a mark on the {@link #queues} of this topic. */
  Fact<List<ListedQueue>> listQueues(String topic) {
    return fetchFact(
        "the queues", MONITORING_TAG_ADVICE, () -> fetchQueueList(fetchQueuesOfTopic(topic)));
  }

  /** Those of these queues that exist. */
  Fact<List<ListedQueue>> findQueues(Set<String> names) {
    return fetchFact(
        "the queues",
        MONITORING_TAG_ADVICE,
        () -> fetchQueueList(names).stream().filter(ListedQueue::wanted).toList());
  }

  private List<ListedQueue> fetchQueueList(Set<String> wanted)
      throws IOException, InterruptedException {
    synchronized (listing) {
      forgetListsThatLack(wanted);
      List<ListedQueue> all =
          client
              .fetch("queues", vhost)
              .elements()
              .map(queue -> new ListedQueue(nameOf(queue), wanted.contains(nameOf(queue)), queue))
              .toList();
      listing.names = all.stream().map(ListedQueue::name).collect(Collectors.toSet());
      return all;
    }
  }

  /** A queue that an earlier list lacks may have been created since, and its policy too. */
  private void forgetListsThatLack(Set<String> queues) {
    synchronized (listing) {
      if (listing.names != null && !listing.names.containsAll(queues)) {
        client.forgetDocuments("queues", "policies", "operator-policies");
      }
    }
  }

  /** Makes exchanges and their bindings be read again, since groups may have been added. */
  void forgetExchanges() {
    client.forgetExchanges();
  }

  /** The settings of these queues; unknown if the policies of one of them are. */
  Fact<List<RabbitQueueInfo>> readSettings(List<ListedQueue> listed) {
    List<ParsedJsonValue> queues = listed.stream().map(ListedQueue::description).toList();
    return fetchFact(
        "the queues",
        MONITORING_TAG_ADVICE,
        () -> {
          VirtualHostPolicies policies =
              queues.stream().allMatch(VirtualHostPolicies::reportsEffectivePolicy)
                  ? VirtualHostPolicies.NONE
                  : fetchUserPolicies()
                      .withOperatorPolicies(client.fetch("operator-policies", vhost));
          return queues.stream()
              .map(queue -> toQueueFacts(queue, policies.queueSettings(queue)))
              .toList();
        });
  }

  /** The names of the {@link #queues}, which are known even if their policies are not. */
  Fact<List<String>> queueNames(String topic) {
    return fetchFact(
        "the queues",
        MONITORING_TAG_ADVICE,
        () -> {
          Set<String> ofTopic = fetchQueuesOfTopic(topic);
          forgetListsThatLack(ofTopic);
          return client
              .fetchWithoutStatistics("queues", vhost)
              .elements()
              .map(ManagementApi::nameOf)
              .filter(ofTopic::contains)
              .toList();
        });
  }

  /** Whether each of these queues, which AMQP counts as empty, is seen to have a leader. */
  Fact<Boolean> haveLeaders(List<String> emptyQueues) {
    return fetchFact(
        "the queues",
        MONITORING_TAG_ADVICE,
        () -> {
          for (String name : emptyQueues) {
            if (!hasLeader(client.fetch("queues", vhost, name))) {
              return false;
            }
          }
          return true;
        });
  }

  Fact<List<QueueReport>> reportQueues(List<String> names) {
    return fetchFact(
        "the queues",
        MONITORING_TAG_ADVICE,
        () -> {
          List<QueueReport> reports = new ArrayList<>();
          for (String name : names) {
            ParsedJsonValue queue = client.fetch("queues", vhost, name);
            reports.add(
                new QueueReport(
                    hasLeadingNode(queue),
                    countOf(queue, "messages"),
                    countOf(queue, "messages_unacknowledged")));
          }
          return reports;
        });
  }

  /** Returns -1 if the queue has not reported it yet. */
  private static long countOf(ParsedJsonValue queue, String field) {
    return queue.get(field).value() instanceof Number reported ? reported.longValue() : -1;
  }

  /**
   * RabbitMQ 4 judges a queue by its nodes alone. If they run while the queue does not, only the
   * count from its leader's last report shows that it is not empty.
   */
  private static boolean hasLeader(ParsedJsonValue queue) {
    return countOf(queue, "messages") <= 0 && hasLeadingNode(queue);
  }

  private static boolean hasLeadingNode(ParsedJsonValue queue) {
    if (!(queue.get("online").value() instanceof List<?> online)
        || !(queue.get("members").value() instanceof List<?> members)) {
      return true; // a classic queue, for which AMQP fails if it is down
    }
    return 2 * online.size() > members.size() && online.contains(queue.get("leader").value());
  }

  /** The names of the queues that are bound to a topic or named for it. Some may not exist. */
  private Set<String> fetchQueuesOfTopic(String topic) throws IOException, InterruptedException {
    Set<String> queues = new HashSet<>(mapping.queuesMappedToTopic(topic));
    if (mapping.queueOfTopic(topic).isEmpty()) {
      queues.addAll(fetchBoundQueues(topic));
    }
    return queues;
  }

  /**
   * The queues that are bound to a topic. Behind further exchanges only those of its groups count,
   * since others belong to the readers of those exchanges.
   */
  private Set<String> fetchBoundQueues(String topic) throws IOException, InterruptedException {
    Set<String> queues = new HashSet<>();
    List<String> exchanges = new ArrayList<>(List.of(topic));
    for (int next = 0; next < exchanges.size(); next++) {
      for (ExchangeRouter.Binding binding : fetchBindings(exchanges.get(next))) {
        String destination = binding.destination();
        if (!binding.toQueue()) {
          if (!exchanges.contains(destination)) {
            exchanges.add(destination);
          }
        } else if (next == 0 || !RabbitNames.groupOf(topic, destination).equals(destination)) {
          queues.add(destination);
        }
      }
    }
    return queues;
  }

  private List<ExchangeRouter.Binding> fetchBindings(String exchange)
      throws IOException, InterruptedException {
    return fetchIfPresent("exchanges", vhost, exchange, "bindings", "source").stream()
        .flatMap(ParsedJsonValue::elements)
        .map(binding ->
            new ExchangeRouter.Binding(
                binding.get("destination").text(),
                binding.get("destination_type").text().equals("queue"),
                binding.get("routing_key").text()))
        .toList();
  }

  /**
   * Lists the topics that Bowline created, which are the exchanges that have a companion exchange
   * {@code <topic>.lanes}.
   */
  Fact<List<String>> topics() {
    return fetchFact(
        "the exchanges",
        MONITORING_TAG_ADVICE,
        () -> {
          Set<String> all =
              client
                  .fetch("exchanges", vhost)
                  .elements()
                  .map(ManagementApi::nameOf)
                  .collect(Collectors.toSet());
          return all.stream()
              .filter(name -> all.contains(RabbitNames.laneCountGuardExchange(name)))
              .sorted()
              .toList();
        });
  }

  /** The nodes of the cluster, including stopped ones. */
  Fact<List<RabbitNodeStatus>> nodes() {
    return fetchFact(
        "the nodes",
        MONITORING_TAG_ADVICE,
        () -> {
          List<ParsedJsonValue> nodes = client.fetch("nodes").elements().toList();
          // Alarms are among a node's statistics, which may be turned off.
          boolean reported =
              nodes.stream()
                  .allMatch(node ->
                      !node.get("running").isTrue() || node.get("mem_alarm").value() != null);
          Set<String> alarmed = reported ? Set.of() : fetchAlarmedNodes();
          return nodes.stream().map(node -> toNodeFacts(node, alarmed)).toList();
        });
  }

  private Set<String> fetchAlarmedNodes() throws IOException, InterruptedException {
    try {
      client.fetch("health", "checks", "alarms");
      return Set.of();
    } catch (ManagementClient.Refused refused) {
      if (refused.status != HEALTH_CHECK_FAILED_STATUS) {
        throw refused;
      }
      return ParsedJsonValue.parse(refused.body)
          .get("alarms")
          .elements()
          .map(alarm -> alarm.get("node").text())
          .collect(Collectors.toSet());
    }
  }

  /** The version of the node that answers. */
  Fact<String> version() {
    return fetchFact(
        "the version",
        MONITORING_TAG_ADVICE,
        () -> client.fetch("overview").get("rabbitmq_version").text());
  }

  /** The names of all queues of the virtual host. */
  Fact<List<String>> allQueueNames() {
    return fetchFact(
        "the queues",
        MONITORING_TAG_ADVICE,
        () ->
            client
                .fetchWithoutStatistics("queues", vhost)
                .elements()
                .map(ManagementApi::nameOf)
                .toList());
  }

  /** An exchange with its bindings; empty if it does not exist. */
  Fact<Optional<ExchangeRouter.Exchange>> exchange(String name) {
    return fetchFact(
        "exchange " + name,
        MONITORING_TAG_ADVICE,
        () -> {
          Optional<ParsedJsonValue> exchange = fetchIfPresent("exchanges", vhost, name);
          List<ExchangeRouter.Binding> bindings = fetchBindings(name);
          return exchange.map(one -> new ExchangeRouter.Exchange(one.get("type").text(), bindings));
        });
  }

  /** The alternate exchange, set by an argument or a policy. */
  Fact<Optional<String>> alternateExchange(String exchange) {
    return fetchFact(
        "the exchange and the policies",
        POLICYMAKER_TAG_ADVICE,
        () -> {
          Object alternate =
              fetchIfPresent("exchanges", vhost, exchange)
                  .map(found -> found.get("arguments").get(ALTERNATE_EXCHANGE).value())
                  .orElse(null);
          if (alternate == null) {
            alternate =
                VirtualHostPolicies.exchangeSettings(client.fetch("policies", vhost), exchange)
                    .get(ALTERNATE_EXCHANGE);
          }
          return Optional.ofNullable(alternate).map(Object::toString);
        });
  }

  /** Where a queue sends its dead letters, by its arguments and its policy. */
  Fact<Optional<DeadLetterRoute>> deadLetterRoute(String queueName) {
    return fetchFact(
        "queue " + queueName + " and its policy",
        POLICYMAKER_TAG_ADVICE,
        () -> {
          ParsedJsonValue queue = client.fetch("queues", vhost, queueName);
          VirtualHostPolicies policies =
              VirtualHostPolicies.reportsEffectivePolicy(queue)
                  ? VirtualHostPolicies.NONE
                  : fetchUserPolicies();
          Map<String, Object> policy = policies.userPolicySettings(queue);
          Map<String, Object> arguments = new HashMap<>();
          policy.forEach((setting, value) -> arguments.put("x-" + setting, value));
          arguments.putAll(queue.get("arguments").members());
          return DeadLetterRoute.of(arguments);
        });
  }

  /** The policies of users, for queues that do not report their effective policy. */
  private VirtualHostPolicies fetchUserPolicies() throws IOException, InterruptedException {
    // Only this list names the policy of a queue that has no statistics.
    Map<String, String> chosen = new HashMap<>();
    for (ParsedJsonValue queue :
        client.fetchWithoutStatistics("queues", vhost).elements().toList()) {
      if (queue.get("policy").value() instanceof String policy && !policy.isEmpty()) {
        chosen.put(nameOf(queue), policy);
      }
    }
    return new VirtualHostPolicies(
        client.fetch("policies", vhost), new ParsedJsonValue(List.of()), chosen);
  }

  private Optional<ParsedJsonValue> fetchIfPresent(String... path)
      throws IOException, InterruptedException {
    try {
      return Optional.of(client.fetch(path));
    } catch (ManagementClient.Refused refused) {
      if (refused.status != NOT_FOUND) {
        throw refused;
      }
      return Optional.empty();
    }
  }

  private static String nameOf(ParsedJsonValue object) {
    return object.get("name").text();
  }

  private static RabbitNodeStatus toNodeFacts(ParsedJsonValue node, Set<String> alarmedNodes) {
    return new RabbitNodeStatus(
        nameOf(node),
        node.get("running").isTrue(),
        alarmedNodes.contains(nameOf(node))
            || node.get("mem_alarm").isTrue()
            || node.get("disk_free_alarm").isTrue());
  }

  private static RabbitQueueInfo toQueueFacts(ParsedJsonValue queue, Map<String, Object> policy) {
    ParsedJsonValue members = queue.get("members");
    return new RabbitQueueInfo(
        nameOf(queue),
        queue.get("type").textOrEmpty(),
        queue.get("durable").isTrue(),
        queue.get("arguments").members(),
        policy,
        members.value() instanceof List
            ? members.elements().map(ParsedJsonValue::text).toList()
            : List.of());
  }

  /**
   * Turns a failed request into an unknown fact. Leaves out the messages of exceptions, which may
   * quote the address and a secret in it.
   */
  private static <T> Fact<T> fetchFact(
      String subject, String permissionAdvice, ApiRequest<T> request) {
    try {
      return Fact.of(request.execute());
    } catch (ManagementClient.Refused refused) {
      return Fact.unknown(
          "the management API answered " + refused.status + " when asked for " + subject,
          refused.status == UNAUTHORIZED ? permissionAdvice : CHECK_ADDRESS_ADVICE);
    } catch (VirtualHostPolicies.Undecided undecided) {
      return Fact.unknown(
          String.valueOf(undecided.getMessage()), "see by hand which policy applies");
    } catch (IllegalArgumentException _) {
      return Fact.unknown(
          "the management API's answer about " + subject + " is not understood",
          CHECK_ADDRESS_ADVICE);
    } catch (IOException unreachable) {
      return Fact.unknown(
          "the management API did not answer when asked for %s (%s)"
              .formatted(subject, unreachable.getClass().getSimpleName()),
          CHECK_ADDRESS_ADVICE);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Fact.unknown("the wait for the management API was interrupted", "try again");
    }
  }
}
