// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.BuiltinExchangeType;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditRefused;
import io.bowline.audit.Audited;
import io.bowline.audit.Durability;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.rabbitmq.RabbitManagement;
import io.bowline.rabbitmq.engine.connect.RabbitSettings;
import io.bowline.rabbitmq.engine.connect.RabbitTlsContexts;
import io.bowline.rabbitmq.engine.connect.RabbitVersion;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.GroupQueueProvisioner;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.Provisioning.Part;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.BatchingAdmin;
import io.bowline.transport.engine.TopicAuditor;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each finding: a real queue that yields it, and one that does not; on one node. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RabbitAuditIT {

  private final LocalRabbit server = LocalRabbit.startNewest();
  private final RabbitManagement management = new RabbitManagement(server.management().toString());
  private final Bowline bowline = Patience.connect(server.address());
  private final Connection plain;
  private final String topic = name();

  RabbitAuditIT() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri(withoutManagement().replace("rabbitmq://", "amqp://"));
    plain = factory.newConnection();
    bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups("billing", "audit"));
  }

  private String withoutManagement() {
    return server.address().replaceAll("[?].*", "");
  }

  private static String name() {
    return "audited-" + UUID.randomUUID();
  }

  @AfterAll
  void end() throws Exception {
    bowline.close();
    plain.close();
    server.close();
  }

  private TopicAudit audit(String name) {
    return bowline.audit(name).topics().getFirst();
  }

  private TopicAudit audit(Audited use) {
    return bowline.audit(List.of(use)).topics().getFirst();
  }

  private static Status status(TopicAudit audit, String check) {
    Finding finding = audit.finding(check);
    assertEquals(finding.status() == Status.PASS, finding.remedy().isEmpty(), finding::toString);
    return finding.status();
  }

  /** The answers of the management API are some seconds old. */
  private TopicAudit auditOnce(String name, Predicate<TopicAudit> reported) {
    TopicAudit[] last = {audit(name)};
    Patience.until(
        "the audit reports it",
        () -> {
          last[0] = audit(name);
          return reported.test(last[0]);
        },
        () -> last[0]);
    return last[0];
  }

  private static boolean has(TopicAudit audit, String check, Status status) {
    return audit.finding(check).status() == status;
  }

  /** What failed, but for what is the server's own. */
  private static List<Finding> failedButVersion(TopicAudit audit) {
    return audit.findings(Status.FAIL).stream()
        .filter(one -> !one.check().name().equals("version"))
        .toList();
  }

  /** An exchange and a queue that Bowline did not create. */
  private String queue(boolean durable, Map<String, Object> arguments) throws Exception {
    String name = name();
    try (Channel channel = plain.createChannel()) {
      channel.exchangeDeclare(name, BuiltinExchangeType.FANOUT, true);
      channel.queueDeclare(name, durable, false, false, arguments);
      channel.queueBind(name, name, "");
    }
    return name;
  }

  @Test
  void anEnsuredTopicOnOneNodeLacksOnlyMembers() {
    TopicAudit audit =
        auditOnce(
            topic, one -> has(one, "groups", Status.PASS) && has(one, "queue-type", Status.PASS));
    assertEquals(Durability.LOCAL_SYNC, audit.durability());
    for (String check :
        List.of(
            "durable",
            "overflow",
            "message-ttl",
            "expires",
            "delivery-limit",
            "dead-letter-strategy",
            "members-online",
            "alternate-exchange",
            "partition-handling",
            "alarms")) {
      assertEquals(Status.PASS, status(audit, check), audit::toString);
    }
    assertEquals(List.of(audit.finding("members")), failedButVersion(audit));
    assertEquals(List.of(audit.finding("consumer-timeout")), audit.findings(Status.UNVERIFIABLE));
    assertTrue(audit.finding("consumer-timeout").isFine());
  }

  @ParameterizedTest
  @CsvSource({
    "x-max-length, 10, overflow",
    "x-max-length-bytes, 1000, overflow",
    "x-message-ttl, 1000, message-ttl",
    "x-expires, 3600000, expires",
    "x-delivery-limit, 5, delivery-limit"
  })
  void anArgumentThatLosesMessagesIsFound(String argument, long value, String check)
      throws Exception {
    Map<String, Object> arguments = new HashMap<>();
    arguments.put("x-queue-type", "quorum");
    arguments.put("x-delivery-limit", GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT);
    arguments.put(argument, value);
    TopicAudit audit = auditOnce(queue(true, arguments), one -> has(one, "groups", Status.PASS));
    assertEquals(Status.FAIL, status(audit, check), audit::toString);
    assertEquals(2, failedButVersion(audit).size(), audit::toString);
  }

  @Test
  void aClassicQueueAndOneThatIsNotDurableAreFound() throws Exception {
    TopicAudit audit =
        auditOnce(
            queue(false, Map.of("x-queue-type", "classic", "x-expires", 600_000)),
            one -> has(one, "groups", Status.PASS));
    assertEquals(Status.FAIL, status(audit, "queue-type"));
    assertEquals(Status.FAIL, status(audit, "durable"));
    assertEquals(Durability.LOCAL, audit.durability());
  }

  @Test
  void aQueueThatDiffersIsReportedWithBothSidesAndLeft() throws Exception {
    String name = name();
    bowline.admin().ensure(TopicSpec.of(name).lanes(1));
    String queue = RabbitNames.queue(name, "billing", 0);
    try (Channel channel = plain.createChannel()) {
      channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "classic"));
      Provisioning found = bowline.admin().ensure(TopicSpec.of(name).lanes(1).groups("billing"));
      Part part = found.parts(Part.State.DIFFERENT).getFirst();
      assertEquals("queue " + queue, part.what());
      assertTrue(part.wanted().contains("x-queue-type=quorum"), part::toString);
      assertEquals("{x-queue-type=classic}", part.found());
      channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", "classic"));
    }
  }

  @Test
  void theTopicsThatBowlineMadeAreListed() throws Exception {
    String somebodys = queue(true, Map.of("x-queue-type", "quorum"));
    List<String> topics = bowline.admin().topics();
    assertTrue(topics.contains(topic), topics::toString);
    assertFalse(topics.contains(somebodys), topics::toString);
    try (Bowline without = Patience.connect(withoutManagement())) {
      TransportException refused =
          assertThrows(TransportException.class, () -> without.admin().topics());
      assertEquals(Verdict.REFUSED, refused.verdict());
      assertTrue(String.valueOf(refused.getMessage()).contains("management="));
    }
  }

  @Test
  void policiesAreAudited() throws Exception {
    String name =
        queue(
            true,
            Map.of(
                "x-queue-type",
                "quorum",
                "x-delivery-limit",
                GroupQueueProvisioner.UNREACHABLE_DELIVERY_LIMIT));
    management.policy(
        name, "^" + name, "{\"max-length\":100,\"dead-letter-exchange\":\"elsewhere\"}");
    TopicAudit audit = auditOnce(name, one -> has(one, "overflow", Status.FAIL));
    assertEquals(Status.FAIL, status(audit, "dead-letter-strategy"));
    management.policy(
        name,
        "^" + name,
        "{\"max-length\":100,\"overflow\":\"reject-publish\",\"dead-letter-exchange\":\"elsewhere\","
            + "\"dead-letter-strategy\":\"at-least-once\"}");
    audit = auditOnce(name, one -> has(one, "overflow", Status.PASS));
    assertEquals(Status.PASS, status(audit, "dead-letter-strategy"));
  }

  @Test
  void aGroupThatHasLostOneBindingIsFoundUntilEnsureRestoresIt() throws Exception {
    TopicSpec spec = TopicSpec.of(name()).lanes(2).groups("billing", "mail");
    String name = spec.topic();
    bowline.admin().ensure(spec);
    try (Channel channel = plain.createChannel()) {
      channel.queueUnbind(name + ".billing.1", name, "1");
      channel.queueBind(name + ".billing.1", name, "0");
    }
    Audited billing = Audited.topic(name).groups("billing");
    assertEquals("not bound: " + name + ".billing.1", audit(billing).finding("group").read());
    assertEquals(Status.FAIL, status(audit(billing), "group"));
    assertEquals(Status.PASS, status(audit(billing.groups("mail")), "group"));
    assertEquals(Status.FAIL, status(audit(name), "groups"));
    bowline.admin().ensure(spec);
    assertEquals(Status.PASS, status(audit(billing), "group"));
    assertEquals(Status.PASS, status(audit(name), "groups"));
  }

  @Test
  void behindAnotherExchangeOnlyTheQueuesOfGroupsAreAudited() throws Exception {
    String name = name();
    String inner = queue(true, Map.of("x-queue-type", "quorum", "x-message-ttl", 1000));
    String lane = RabbitNames.queue(name, "billing", 0);
    try (Channel channel = plain.createChannel()) {
      channel.exchangeDeclare(name, BuiltinExchangeType.FANOUT, true);
      channel.exchangeBind(inner, name, "");
      channel.exchangeBind(name, inner, "");
      channel.queueDeclare(
          lane, true, false, false, Map.of("x-queue-type", "quorum", "x-max-length", 9));
      channel.queueBind(lane, inner, "");
    }
    TopicAudit audit = auditOnce(name, one -> has(one, "overflow", Status.FAIL));
    assertEquals(Status.PASS, status(audit, "message-ttl"));
  }

  @Test
  void aNamedQueueMayBeFedThroughAnotherExchange() throws Exception {
    String inner = queue(true, Map.of("x-queue-type", "quorum"));
    String outer = name();
    bowline.admin().useQueue(outer, "billing", inner);
    Audited billing = Audited.topic(outer).groups("billing");
    try (Channel channel = plain.createChannel()) {
      channel.exchangeDeclare(outer, BuiltinExchangeType.TOPIC, true);
      Finding unbound = audit(billing).finding("group"); // a shovel may feed the queue
      assertEquals(Status.UNVERIFIABLE, unbound.status());
      assertEquals(Finding.Severity.WARNING, unbound.check().severity());
      channel.exchangeBind(inner, outer, "order.*");
      assertEquals(Status.PASS, status(audit(billing), "group"));
    }
  }

  @Test
  void aDeadLetterExchangeMustRouteTheKeyOfALane() throws Exception {
    String name = name();
    String letters = queue(true, Map.of("x-queue-type", "quorum"));
    String exchange = name();
    management.policy(
        name, "^" + name, "{\"delivery-limit\":2,\"dead-letter-exchange\":\"" + exchange + "\"}");
    bowline.admin().ensure(TopicSpec.of(name).lanes(1).groups("billing"));
    auditOnce(name, one -> has(one, "delivery-limit", Status.FAIL));
    try (Channel channel = plain.createChannel()) {
      channel.exchangeDeclare(exchange, BuiltinExchangeType.DIRECT, true);
      channel.queueBind(letters, exchange, "orders");
      assertEquals(Status.FAIL, status(audit(name), "delivery-limit"));
      channel.queueBind(letters, exchange, "0");
      assertEquals(Status.PASS, status(audit(name), "delivery-limit"));
    }
  }

  @Test
  void aShortTimeoutOfConsumersIsFound() throws Exception {
    String name = queue(true, Map.of("x-queue-type", "quorum", "x-consumer-timeout", 60_000));
    TopicAudit audit = auditOnce(name, one -> has(one, "consumer-timeout", Status.FAIL));
    assertTrue(audit.finding("consumer-timeout").read().endsWith(name), audit::toString);
    String patient = queue(true, Map.of("x-queue-type", "quorum", "x-consumer-timeout", 600_000));
    boolean ignored = server.origin().matches(".* 3\\.1[01]\\..*");
    auditOnce(
        patient, one -> has(one, "consumer-timeout", ignored ? Status.UNVERIFIABLE : Status.PASS));
  }

  @Test
  void anAlternateExchangeIsFoundAsArgumentAndAsPolicy() throws Exception {
    String name = name();
    try (Channel channel = plain.createChannel()) {
      Map<String, Object> elsewhere = Map.of("alternate-exchange", "elsewhere");
      channel.exchangeDeclare(name, BuiltinExchangeType.FANOUT, true, false, elsewhere);
    }
    assertEquals(Status.FAIL, status(audit(name), "alternate-exchange"));
    String policed = queue(true, Map.of("x-queue-type", "quorum"));
    assertEquals(Status.PASS, status(audit(policed), "alternate-exchange"));
    management.policy(
        policed, "^" + policed, "exchanges", "{\"alternate-exchange\":\"elsewhere\"}");
    assertEquals(Status.FAIL, status(audit(policed), "alternate-exchange"));
  }

  @Test
  void aVersionIsReportedAndOneWithAKnownBugIsFound() {
    Finding version = audit(topic).finding("version");
    String number = server.origin().replaceFirst(".* ", "");
    assertEquals("RabbitMQ " + number, version.read());
    boolean known = !KnownBrokerBug.affecting(RabbitVersion.parse(number).orElseThrow()).isEmpty();
    assertEquals(known ? Status.FAIL : Status.PASS, version.status());
  }

  @Test
  void aTopicOfNoGroupIsFound() {
    String nobodys = name();
    bowline.admin().ensure(TopicSpec.of(nobodys).lanes(1));
    TopicAudit audit = audit(nobodys);
    assertEquals(Status.FAIL, status(audit, "groups"));
    assertEquals(Durability.UNVERIFIED, audit.durability());
  }

  @Test
  void withoutTheManagementApiNothingIsVerified() {
    try (Bowline alone = Patience.connect(withoutManagement())) {
      TopicAudit audit = alone.audit(topic).topics().getFirst();
      assertEquals(audit.findings().size(), audit.findings(Status.UNVERIFIABLE).size());
      assertEquals(Durability.UNVERIFIED, audit.durability());
      assertFalse(audit.isFine());
      assertTrue(audit.finding("queue-type").remedy().contains("?management="));
    }
    assertThrows(
        AuditRefused.class,
        () ->
            Bowline.at(withoutManagement())
                .connectTimeout(Patience.connect())
                .audit(AuditMode.ENFORCE, topic)
                .connect());
  }

  @Test
  void anAuditWithoutPermissionDoesNotPass() {
    management.addUser("mute", "mute", ".*");
    String address = server.address().replace("guest:guest", "mute:mute");
    try (Bowline mute = Patience.connect(address)) {
      TopicAudit audit = mute.audit(topic).topics().getFirst();
      assertEquals(Status.UNVERIFIABLE, status(audit, "queue-type"));
      assertTrue(audit.finding("queue-type").remedy().contains("monitoring"), audit::toString);
      assertFalse(audit.toString().contains("mute:mute"));
    }
    String nowhere = withoutManagement() + "?management=http://127.0.0.1:1";
    try (Bowline lost = Patience.connect(nowhere)) {
      assertEquals(
          Status.UNVERIFIABLE, status(lost.audit(topic).topics().getFirst(), "queue-type"));
    }
  }

  /** A proxy or another service at that address must not look like a broker without problems. */
  @ParameterizedTest
  @CsvSource({"<html>", "{}", "[{}]", "[{\"name\":\"cut"})
  void anAnswerOfAnotherServiceVerifiesNothing(String body) throws IOException {
    HttpServer other =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    other.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(body.getBytes(UTF_8));
          exchange.close();
        });
    other.start();
    String address =
        withoutManagement() + "?management=http://127.0.0.1:" + other.getAddress().getPort();
    try (Bowline misled = Patience.connect(address)) {
      TopicAudit audit = misled.audit(topic).topics().getFirst();
      assertEquals(audit.findings(), audit.findings(Status.UNVERIFIABLE));
    } finally {
      other.stop(0);
    }
  }

  @Test
  void anAnswerThatNeverEndsTimesOut() throws IOException {
    HttpServer stalled =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    stalled.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write('[');
          exchange.getResponseBody().flush();
        });
    stalled.start();
    try {
      String address = "http://127.0.0.1:" + stalled.getAddress().getPort();
      RabbitSettings settings =
          RabbitSettings.of(
              Patience.config(server.address()).connectTimeout(Duration.ofSeconds(1)));
      ManagementClient client =
          new ManagementClient(address, settings, RabbitTlsContexts.forManagement(settings));
      assertThrows(HttpTimeoutException.class, () -> client.fetch("nodes"));
    } finally {
      stalled.stop(0);
    }
  }

  @Test
  void anAmqpAddressReachesTheSameBroker() {
    try (Bowline amqp = Patience.connect(withoutManagement().replace("rabbitmq://", "amqp://"))) {
      assertEquals(topic, amqp.audit(topic).topics().getFirst().topic());
    }
  }

  @Test
  void aTopicThatIsNotThereIsRefused() {
    TransportException refused =
        assertThrows(TransportException.class, () -> bowline.audit(name()));
    assertEquals(Verdict.REFUSED, refused.verdict());
  }

  private Audited ensureWithDeadLetters() {
    String name = name();
    bowline.admin().ensure(TopicSpec.of(name).lanes(1).groups("billing").deadLetters(name + "-d"));
    return Audited.topic(name).groups("billing").deadLetters(name + "-d");
  }

  private static List<String> criticalChecks(TopicAudit audit) {
    return audit.critical().stream().map(one -> one.check().name()).toList();
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true", "false, false"})
  void aQueueOfSomebodyElseOnlyWarnsUntilItIsNamed(boolean exclusive, boolean autoDelete)
      throws Exception {
    Audited use = ensureWithDeadLetters();
    String other = name();
    try (Channel channel = plain.createChannel()) {
      channel.queueDeclare(other, true, exclusive, autoDelete, Map.of("x-message-ttl", 1000));
      channel.queueBind(other, use.topic(), "0");
      channel.queueBind(other, use.deadLetters().orElseThrow(), "0");
    }
    TopicAudit withoutGroups = auditOnce(use.topic(), one -> has(one, "message-ttl", Status.FAIL));
    assertEquals(!exclusive && !autoDelete, criticalChecks(withoutGroups).contains("queue-type"));

    TopicAudit audit = audit(use);
    assertEquals(List.of("members"), criticalChecks(audit));
    assertEquals("not a quorum queue: " + other, audit.finding("queue-type").read());
    assertTrue(audit.finding("queue-type").remedy().endsWith("tell its owner"));
    assertEquals(Durability.LOCAL_SYNC, audit.durability());
    assertEquals(TopicAudit.FOR_EVER, audit.retention().value().orElseThrow());
    assertEquals(Status.PASS, status(audit, "dead-letters"));

    try (Bowline naming =
        Patience.connect(server.address() + "&queue." + use.topic() + "/mail=" + other)) {
      assertTrue(
          criticalChecks(naming.audit(List.of(use)).topics().getFirst()).contains("queue-type"));
    }
  }

  @Test
  void aTemporaryQueueAloneKeepsNoDeadLetters() throws Exception {
    String dead = name();
    try (Channel channel = plain.createChannel()) {
      channel.exchangeDeclare(dead, BuiltinExchangeType.FANOUT, true);
      channel.queueBind(channel.queueDeclare().getQueue(), dead, "");
    }
    Audited use = Audited.topic(topic).groups("billing").deadLetters(dead);
    assertTrue(criticalChecks(audit(use)).contains("dead-letters"));
    String source = queue(true, Map.of("x-dead-letter-exchange", dead));
    assertEquals(Status.FAIL, status(audit(source), "durable"));
  }

  @ParameterizedTest
  @CsvSource({"x-message-ttl, message-ttl", "x-expires, expires", "x-max-length, overflow"})
  void theLastQueueBehindADeadLetterExchangeWarnsIfItDeletes(String argument, String check)
      throws Exception {
    String last = queue(true, Map.of(argument, 3_600_000));
    String delay = queue(true, Map.of("x-message-ttl", 1000, "x-dead-letter-exchange", last));
    String source = queue(true, Map.of("x-dead-letter-exchange", delay));
    Finding finding = audit(source).finding(check);
    assertEquals(Status.FAIL, finding.status());
    assertEquals(Finding.Severity.WARNING, finding.check().severity());
    assertTrue(finding.read().endsWith(": " + last), finding::toString);
  }

  @Test
  @Tag("long")
  void withWarnNoRefusedRequestEndsTheStart() throws IOException {
    List<Audited> uses = List.of(ensureWithDeadLetters(), Audited.topic(name()));
    AtomicInteger untilRefusal = new AtomicInteger();
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext("/", request -> forward(request, untilRefusal.decrementAndGet() == 0));
    proxy.start();
    String address =
        withoutManagement() + "?management=http://127.0.0.1:" + proxy.getAddress().getPort();
    try {
      int refused = 0;
      do {
        untilRefusal.set(++refused);
        startWithWarn(address, uses);
      } while (untilRefusal.get() <= 0);
      assertTrue(refused > 5, "requests: " + refused);
    } finally {
      proxy.stop(0);
    }
    management.addUser("barred", "barred", new RabbitManagement.Rights("^$", "^$", "^$"));
    startWithWarn(server.address().replace("guest:guest", "barred:barred"), uses);
  }

  @Test
  void theGroupsOfSeveralTopicsNeedOneListOfQueues() throws IOException {
    List<String> topics = List.of(name(), name(), name());
    topics.forEach(one -> bowline.admin().ensure(TopicSpec.of(one).lanes(1).groups("of-" + one)));
    List<String> fetched = new CopyOnWriteArrayList<>();
    HttpServer proxy = startRecordingProxy(fetched);
    try (Bowline service =
        Patience.connect(
            withoutManagement() + "?management=http://127.0.0.1:" + proxy.getAddress().getPort())) {
      Map<String, List<String>> groups = service.admin().groupsByTopic(topics);
      topics.forEach(one -> assertEquals(List.of("of-" + one), groups.get(one)));
      assertEquals(topics.size() + 1, fetched.size(), fetched::toString);
    } finally {
      proxy.stop(0);
    }
  }

  private HttpServer startRecordingProxy(List<String> fetched) throws IOException {
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        request -> {
          fetched.add(request.getRequestURI().toString());
          forward(request, false);
        });
    proxy.start();
    return proxy;
  }

  @Test
  void anAuditOfSeveralTopicsFetchesEachDocumentOnce() throws IOException {
    List<Audited> uses =
        List.of(
            ensureWithDeadLetters(),
            Audited.topic(name()),
            Audited.topic(topic).groups("billing", "nobodys"));
    List<String> fetched = new CopyOnWriteArrayList<>();
    HttpServer proxy = startRecordingProxy(fetched);
    try (Bowline service =
        Patience.connect(
            withoutManagement() + "?management=http://127.0.0.1:" + proxy.getAddress().getPort())) {
      List<TopicAudit> together = service.audit(AuditMode.WARN, uses).topics();
      assertEquals(fetched.stream().distinct().toList(), fetched);
      assertEquals(1, Collections.frequency(fetched, "/api/queues/%2F"), fetched::toString);
      assertEquals(
          uses.stream()
              .map(use -> TopicAuditor.auditDespiteFailures(service.admin(), use))
              .toList(),
          together);
      assertEquals(Status.PASS, together.get(0).finding("dead-letters").status());
      assertEquals(Status.UNVERIFIABLE, together.get(1).finding("settings").status());
    } finally {
      proxy.stop(0);
    }
  }

  @Test
  void anAuditFindsAGroupThatWasAddedAfterItBegan() {
    Audited use = ensureWithDeadLetters();
    BrokerAdmin batch = beginAudit(use);
    bowline.admin().ensure(TopicSpec.of(use.topic()).lanes(1).groups("late"));
    TopicAudit audit = TopicAuditor.audit(batch, use.groups("late"));
    assertEquals(Status.PASS, audit.finding("group").status(), audit::toString);
    assertEquals(
        bowline.audit(use.topic()).topics().getFirst().finding("groups"), audit.finding("groups"));
  }

  @Test
  void anAuditJudgesANamedQueueThatWasCreatedAfterItBegan() throws Exception {
    String late = name();
    bowline.admin().useQueue(late, "billing", late);
    BrokerAdmin batch = beginAudit(Audited.topic(topic));
    try (Channel channel = plain.createChannel()) {
      channel.queueDeclare(late, true, false, false, Map.of("x-queue-type", "classic"));
    }
    assertEquals(Status.FAIL, batch.audit(late).finding("queue-type").status());
  }

  @Test
  void anAuditJudgesADeadLetterQueueThatWasCreatedAfterItBegan() throws Exception {
    String source = name();
    String dead = name();
    try (Channel channel = plain.createChannel()) {
      channel.exchangeDeclare(dead, "fanout", true);
      channel.queueDeclare(source, true, false, false, Map.of("x-dead-letter-exchange", dead));
      bowline.admin().useQueue(source, "billing", source);
      BrokerAdmin batch = beginAudit(Audited.topic(topic));
      channel.queueDeclare(dead, true, false, false, Map.of("x-message-ttl", 1_000));
      channel.queueBind(dead, dead, "");
      assertEquals(Status.FAIL, batch.audit(source).finding("message-ttl").status());
    }
  }

  /** Returns a batch that has audited this use, and so has listed the queues. */
  private BrokerAdmin beginAudit(Audited first) {
    BrokerAdmin batch = BatchingAdmin.openBatchIfOffered(bowline.admin(), List.of(first));
    TopicAuditor.audit(batch, first);
    return batch;
  }

  private static void startWithWarn(String address, List<Audited> uses) {
    Bowline.at(address)
        .connectTimeout(Patience.connect())
        .audit(AuditMode.WARN, uses)
        .connect()
        .close();
  }

  private void forward(HttpExchange request, boolean refuse) throws IOException {
    try (request) {
      var upstream =
          (HttpURLConnection)
              URI.create(server.management().toString())
                  .resolve(request.getRequestURI())
                  .toURL()
                  .openConnection();
      upstream.setRequestProperty(
          "authorization", request.getRequestHeaders().getFirst("authorization"));
      upstream.setRequestProperty("accept", "application/json");
      int status = refuse ? 403 : upstream.getResponseCode();
      request.sendResponseHeaders(status, 0);
      if (status == 200) {
        try (InputStream body = upstream.getInputStream()) {
          body.transferTo(request.getResponseBody());
        }
      }
    }
  }
}
