// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import io.bowline.audit.Durability;
import io.bowline.audit.Fact;
import io.bowline.audit.Finding;
import io.bowline.audit.TopicAudit;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitTlsContexts;
import io.bowline.rabbitmq.engine.topology.DeadLetterRoute;
import io.bowline.rabbitmq.engine.topology.RabbitQueueInfo;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup.TopicLayout;
import io.bowline.transport.engine.QueueInspection.QueueReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Audits the queues of a topic by the management API, since AMQP reports neither the type nor the
 * policies of a queue. Thread-safe, except for the result of {@link #withSharedDocuments}.
 */
public final class RabbitAudit {
  private final RabbitTopicLookup topics;
  private final RabbitSettings settings;

  /** Gives a new client for each call, or the one client of a batch. */
  private final Supplier<Fact<ManagementApi>> managementApi;

  /**
   * The client of a batch. It is created on first use, so that a batch which never asks the API is
   * not failed by an invalid address.
   */
  private static final class BatchApi implements Supplier<Fact<ManagementApi>> {
    private final Supplier<Fact<ManagementApi>> factory;
    private @Nullable Fact<ManagementApi> api;

    BatchApi(Supplier<Fact<ManagementApi>> factory) {
      this.factory = factory;
    }

    @Override
    public synchronized Fact<ManagementApi> get() {
      if (api == null) {
        api = factory.get();
      }
      return api;
    }
  }

  public RabbitAudit(RabbitTopicLookup topics, RabbitSettings settings) {
    this(topics, settings, newApiForEachCall(settings));
  }

  private RabbitAudit(
      RabbitTopicLookup topics,
      RabbitSettings settings,
      Supplier<Fact<ManagementApi>> managementApi) {
    this.topics = topics;
    this.settings = settings;
    this.managementApi = managementApi;
  }

  private static Supplier<Fact<ManagementApi>> newApiForEachCall(RabbitSettings settings) {
    RabbitTlsContexts tls = RabbitTlsContexts.forManagement(settings);
    Optional<String> address = settings.managementAddress();
    if (address.isEmpty()) {
      return () ->
          Fact.unknown(
              "AMQP does not report it",
              "add the management API to the address: ?management=http://host:15672");
    }
    return () ->
        Fact.of(new ManagementApi(new ManagementClient(address.get(), settings, tls), settings));
  }

  /**
   * Returns a copy for one audit of several topics on one thread, which fetches the lists of the
   * virtual host and the facts of the cluster once.
   */
  public RabbitAudit withSharedDocuments() {
    return new RabbitAudit(topics, settings, new BatchApi(managementApi));
  }

  /**
   * Returns a copy of the result of {@link #withSharedDocuments} for one of several threads. All
   * copies share the lists and the facts of the cluster. Any thread may call this method.
   */
  public RabbitAudit forAnotherThread() {
    return new RabbitAudit(
        topics,
        settings,
        new BatchApi(() -> managementApi.get().then(api -> Fact.of(api.forAnotherThread()))));
  }

  /** Audits an existing topic for a service with these groups, if any. */
  public TopicAudit auditTopic(String topic, TopicLayout layout, List<String> groups) {
    Fact<ManagementApi> api = managementApi.get();
    api.value().ifPresent(ManagementApi::forgetExchanges);
    RabbitRoutingChecks routing = new RabbitRoutingChecks(topic, layout, routerOf(api));
    Fact<AuditedQueues> byRole =
        api.then(one -> AuditedQueues.read(one, topic, groups, settings.queueMapping(), routing));
    Fact<List<RabbitQueueInfo>> queues = byRole.then(AuditedQueues::own);
    Fact<String> version = api.then(ManagementApi::version);
    RabbitClusterChecks cluster =
        new RabbitClusterChecks(topic, queues, api.then(ManagementApi::nodes), version);
    List<Finding> findings = new ArrayList<>(List.of(routing.checkGroups(queues)));
    Function<Fact<List<RabbitQueueInfo>>, RabbitQueueChecks> checksOf =
        some -> new RabbitQueueChecks(topic, some, version, routing::deadLetterReach);
    findings.addAll(checksOf.apply(queues).checkAll());
    byRole
        .value()
        .ifPresent(all -> {
          findings.addAll(checksOf.apply(all.others()).checkAsQueuesOfOthers());
          findings.addAll(
              checksOf.apply(all.deadLetters()).checkAsDeadLetterQueues(all.temporary()));
        });
    findings.addAll(cluster.checkAll(api.then(one -> one.alternateExchange(topic))));
    Durability durability =
        queues.value().map(RabbitQueueChecks::durability).orElse(Durability.UNVERIFIED);
    return new TopicAudit(
        topic,
        durability,
        queues.then(all -> Fact.of(RabbitQueueChecks.retentionOf(all))),
        findings);
  }

  /** Returns a finding of this check unless a topic routes to the queues of a group. */
  public Optional<Finding> findRoutingProblem(Finding.Check check, String topic, String group) {
    Fact<ManagementApi> api = managementApi.get();
    if (api.value().isEmpty()) {
      return Optional.of(
          Finding.Check.warning(check.name(), check.where()).unverifiable(api.why(), api.remedy()));
    }
    return new RabbitRoutingChecks(topic, topics.findTopic(topic), routerOf(api))
        .findRoutingProblem(check, group, settings.queueMapping().queueOfGroup(topic, group));
  }

  private static ExchangeRouter routerOf(Fact<ManagementApi> api) {
    return new ExchangeRouter(
        exchange -> api.then(one -> one.exchange(exchange)),
        exchange -> api.then(one -> one.alternateExchange(exchange)),
        () -> api.then(ManagementApi::allQueueNames));
  }

  /** The queues to which a topic routes. */
  public Fact<List<RabbitQueueInfo>> queues(String topic) {
    return managementApi.get().then(one -> one.queues(topic));
  }

  /** The names of the queues to which a topic routes. */
  public Fact<List<String>> queueNames(String topic) {
    return managementApi.get().then(one -> one.queueNames(topic));
  }

  /** Whether each of these queues, which AMQP counts as empty, is seen to have a leader. */
  public Fact<Boolean> haveLeaders(List<String> emptyQueues) {
    return managementApi.get().then(one -> one.haveLeaders(emptyQueues));
  }

  /** The broker's last report of each of these queues. */
  public Fact<List<QueueReport>> reportQueues(List<String> queues) {
    return managementApi.get().then(one -> one.reportQueues(queues));
  }

  /** The existing topics. */
  public Fact<List<String>> topics() {
    return managementApi.get().then(ManagementApi::topics);
  }

  /** Where a queue sends its dead letters. Messages wait for the answer, so this never throws. */
  public Fact<Optional<DeadLetterRoute>> deadLetterRoute(String queue) {
    try {
      return managementApi.get().then(one -> one.deadLetterRoute(queue));
    } catch (RuntimeException failure) {
      // The exception's message is left out, since it may quote the address and a secret in it.
      return Fact.unknown(
          "asking the management API ended with " + failure.getClass().getSimpleName(),
          ManagementApi.CHECK_ADDRESS_ADVICE);
    }
  }
}
