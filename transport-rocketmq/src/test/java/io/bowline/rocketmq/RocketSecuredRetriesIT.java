// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static io.bowline.rocketmq.ClassicRocket.unchecked;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.group.RocketGroupMember;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.Delivery;
import io.bowline.transport.Loss;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.rocketmq.remoting.protocol.admin.TopicOffset;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Retries that a group has left from before it became orderly, at a broker with access control.
 * Since 5.5.1 such a broker lets no user pull them.
 */
@Tag("long")
final class RocketSecuredRetriesIT {
  private static final String BOSS = "boss";
  private static final String PASSWORD = "Very5ecretIndeed";

  /** More than one batch. */
  private static final int MANY = 40;

  /** Bytes of a body, of which few fit into a file of the broker. */
  private static final int LARGE = 60_000;

  private static LocalRocket broker;
  private static Operator operator;
  private static ClassicRocket classic;
  private static Transport boss;

  private final String topic = "retries-" + UUID.randomUUID().toString().substring(0, 8);
  private final String group = topic + "-work";
  private final String popTopic = "%RETRY%" + group + "_" + topic;
  private final SubscriptionSpec spec = new SubscriptionSpec(topic, group, 100);
  private final ReportedLosses losses = new ReportedLosses();
  private final Logger log = (Logger) LoggerFactory.getLogger(RocketGroupMember.class);
  private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();

  @BeforeAll
  static void start() {
    broker =
        LocalRocket.startNew(
            LocalRocketSetup.plain()
                .superUser(BOSS, PASSWORD)
                .broker("mappedFileSizeCommitLog", "1048576")
                .broker("cleanResourceInterval", "200"));
    operator = new Operator(broker.address(), BOSS, PASSWORD);
    classic = new ClassicRocket(operator.tools, operator.master);
    boss = open(BOSS, "30s");
  }

  @AfterAll
  static void stop() {
    boss.close();
    operator.close();
    broker.close();
  }

  @BeforeEach
  void listen() {
    warnings.list = new CopyOnWriteArrayList<>();
    warnings.start();
    log.addAppender(warnings);
  }

  @AfterEach
  void stopListening() {
    log.detachAppender(warnings);
  }

  @Test
  void theyAreDeliveredWithTheRightToReceiveAlone() throws Exception {
    assertDelivered(popTopic);
  }

  @Test
  void theSecondNamingOfRetryTopicsIsReadToo() throws Exception {
    operator.set("enableRetryTopicV2", "true");
    try {
      assertDelivered("%RETRY%" + group + "+" + topic);
    } finally {
      operator.set("enableRetryTopicV2", "false");
    }
  }

  private void assertDelivered(String retryTopic) throws Exception {
    Set<String> returned = leaveRetries(retryTopic, 10);

    assertEquals(returned, keysOf(receiveAsService(MANY)));
    assertEquals(List.of(), losses.all);
    assertFalse(isWarned("deleted") || isWarned("reset"), warnings.list::toString);
  }

  @Test
  void theBacklogNamesTheRightThatItNeedsToCountThem() throws Exception {
    leaveRetries(popTopic, 10);

    try (Transport watcher = openWith("Get", "Group:" + group);
        Transport counter = openWith("Get", "Group:" + group, "Group:" + group + "_" + topic)) {
      String heldBack = watcher.admin().backlog(topic, group).heldBack();
      assertTrue(heldBack.contains("grant Get on group " + group + "_" + topic), heldBack);
      assertEquals(MANY, counter.admin().backlog(topic, group).messages());
    }
  }

  /** In four of five answers, the broker puts the topic's own messages first. */
  @Test
  void aBacklogOfTheTopicItselfDoesNotHideThem() throws Exception {
    leaveRetries(popTopic, 10);
    for (int i = 0; i < 2_000; i++) {
      classic.send(topic, new byte[1], Map.of("UNIQ_KEY", "later" + i), 0);
    }

    GroupQueueClient retries = classic.queue(popTopic, group);
    for (int i = 0; i < 20; i++) {
      assertEquals(1, retries.peekPopRetries(topic, 0, 1).messages().size());
    }
  }

  @Test
  void thoseThatTheBrokerHasDeletedAreReportedAndTheOthersDelivered() throws Exception {
    leaveRetries(popTopic, LARGE);
    deleteOldFiles(MANY - 1_048_576 / LARGE);
    long deleted = offsetsOf(popTopic).getMinOffset();

    assertEquals(MANY - deleted, receiveAsService(MANY - deleted).size());
    assertEquals(List.of(Cause.RETENTION), losses.all.stream().map(Loss::cause).toList());
    assertEquals(deleted, losses.all.getFirst().messages());
  }

  @Test
  void aMemberWarnsIfTheBrokerHasDeletedThemAll() throws Exception {
    leaveRetries(popTopic, 10);
    boss.admin().ensure(TopicSpec.of(topic + "-other"));
    for (int i = 0; i < MANY; i++) {
      classic.send(topic + "-other", new byte[LARGE], Map.of("UNIQ_KEY", "later" + i), 0);
    }
    deleteOldFiles(MANY);

    try (Transport service = openWith("Sub", "Group:" + group);
        Subscription member = service.subscribe(spec, losses)) {
      Reading.receive(member, _ -> isWarned("may have deleted up to " + MANY + " retries"));
    }
  }

  @Test
  void aResetOfTheirPositionRepeatsNothingAndIsReportedWithARemedy() throws Exception {
    Set<String> returned = leaveRetries(popTopic, 10);
    operator.tools.resetOffsetByQueueId(operator.master, group, popTopic, 0, 0);

    try (Transport service = openWith("Sub", "Group:" + group);
        Subscription member = service.subscribe(spec, losses)) {
      List<Delivery> got =
          Reading.receive(member, some -> some.size() > MANY || isWarned("Turn the group's order"));
      assertEquals(keysOf(got).size(), got.size());

      classic.group(group, false, 16);
      Reading.receive(member, some -> keysOf(some).equals(returned));
    }
  }

  private boolean isWarned(String words) {
    return warnings.list.stream().anyMatch(each -> each.getFormattedMessage().contains(words));
  }

  /** Deletes all files but the newest, and waits until this many retries are gone. */
  private void deleteOldFiles(int retries) throws Exception {
    operator.set("fileReservedTime", "0");
    try {
      operator.tools.deleteExpiredCommitLogByAddr(operator.master);
      Patience.until(
          "the files are deleted, which a broker does from a minute after its start",
          () -> unchecked(() -> offsetsOf(popTopic).getMinOffset()) >= retries);
    } finally {
      operator.set("fileReservedTime", "72");
    }
  }

  /** Lets an unordered group return messages, and makes it orderly. Returns their keys. */
  private Set<String> leaveRetries(String retryTopic, int bytes) throws Exception {
    classic.group(group, false, 16);
    boss.admin().ensure(TopicSpec.of(topic));
    for (int i = 0; i < MANY; i++) {
      boss.send(new Outgoing("m" + i, topic, 0, "k" + i, Map.of(), new byte[bytes])).join();
    }
    List<Delivery> returned = new ArrayList<>();
    try (Subscription first = boss.subscribe(spec, Reading.ANY_LANE)) {
      Patience.until(
          "all messages came",
          () -> {
            returned.addAll(first.poll(MANY, Duration.ofMillis(200)));
            return returned.size() == MANY;
          });
      classic.group(group, true, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    }
    Patience.until(
        "all wait in the retry topic",
        () ->
            boss.admin().backlog(topic, group).heldBack().contains(MANY + " wait in " + retryTopic),
        () -> boss.admin().backlog(topic, group));
    return keysOf(returned);
  }

  /** Receives as a user that has only Sub, until the group has no backlog. */
  private List<Delivery> receiveAsService(long count) throws Exception {
    try (Transport service = openWith("Sub", "Group:" + group);
        Subscription member = service.subscribe(spec, losses)) {
      List<Delivery> got = Reading.receive(member, some -> some.size() >= count);
      Patience.until("all are committed", () -> boss.admin().backlog(topic, group).messages() == 0);
      return got;
    }
  }

  private static Set<String> keysOf(List<Delivery> deliveries) {
    return deliveries.stream().map(Delivery::key).collect(toSet());
  }

  private static TopicOffset offsetsOf(String retryTopic) throws Exception {
    return List.copyOf(
            operator.tools.examineTopicStats(operator.master, retryTopic).getOffsetTable().values())
        .getFirst();
  }

  /** As a new user with this action on the topic and these groups; Get comes with List. */
  private Transport openWith(String action, String... groups) throws Exception {
    String user = "user" + UUID.randomUUID().toString().substring(0, 8);
    operator.tools.createUser(operator.master, user, PASSWORD, "Normal");
    grant(user, action, "Topic:" + topic);
    grant(user, action, groups);
    if (action.equals("Get")) {
      grant(user, "List", "Group:*");
    }
    return open(user, "5s");
  }

  private static void grant(String user, String action, String... resources) throws Exception {
    operator.tools.createAcl(
        operator.master, "User:" + user, List.of(resources), List.of(action), List.of(), "Allow");
  }

  private static Transport open(String user, String invisible) {
    String address = broker.address().replace("://", "://" + user + ":" + PASSWORD + "@");
    return new RocketTransportProvider()
        .open(Patience.config(address).properties(Map.of("invisible", invisible, "await", "1s")));
  }
}
