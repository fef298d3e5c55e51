// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static io.bowline.rocketmq.ClassicRocket.unchecked;

import io.bowline.audit.TopicAudit;
import io.bowline.rocketmq.engine.broker.RocketBrokerLookup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.FreePorts;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketReplica;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * A master and its replicas as a cluster of their own, behind the name server and the proxy of a
 * shared server. They hold one topic of one queue. The group and its cluster have the same name.
 */
final class RocketBrokerGroup implements AutoCloseable {
  private static final Pattern SETTING = Pattern.compile("(\\w+)=([^\\s,]+)");

  record Member(LocalRocketReplica process, String address) {}

  final String name;
  final Transport transport;
  private final String topic;
  private final LocalRocket server;
  private final DefaultMQAdminExt tools;
  private final List<Member> members = new ArrayList<>();

  RocketBrokerGroup(LocalRocket server, DefaultMQAdminExt tools, String name) {
    this.server = server;
    this.tools = tools;
    this.name = name;
    topic = name + "-orders"; // a broker has a system topic with its own name
    transport =
        new RocketTransportProvider()
            .open(Patience.config(server.address() + "&queues=1&cluster=" + name));
  }

  /** The words {@code name=value} in a text, of which the last for each name counts. */
  static Map<String, String> parseSettings(String text) {
    Map<String, String> settings = new HashMap<>();
    SETTING.matcher(text).results().forEach(one -> settings.put(one.group(1), one.group(2)));
    return settings;
  }

  void startMember(String settings) {
    int port = FreePorts.takeWithLower(2);
    String all = "brokerClusterName=%s listenPort=%d %s".formatted(name, port, settings);
    members.add(
        new Member(
            LocalRocketReplica.another(server, name, parseSettings(all)), "127.0.0.1:" + port));
  }

  int size() {
    return members.size();
  }

  /** Waits until each member knows the topic, which a replica copies only every few seconds. */
  void awaitTopicOnAllMembers() {
    for (Member member : members) {
      Patience.until(
          member.address() + " has the topic",
          () ->
              unchecked(
                      () -> tools.getAllTopicConfig(member.address(), Patience.limit().toMillis()))
                  .getTopicConfigTable()
                  .containsKey(topic));
    }
  }

  /** Creates the topic, once all members are registered. */
  void ensureTopic() {
    awaitAllMembers();
    transport.admin().ensure(TopicSpec.of(topic).lanes(1));
  }

  void awaitAllMembers() {
    Patience.until(
        "all members of " + name + " are registered",
        () -> findMaster().isPresent() && registered().size() == members.size(),
        this::registered);
  }

  private Map<Long, String> registered() {
    BrokerData group = unchecked(tools::examineBrokerClusterInfo).getBrokerAddrTable().get(name);
    return group == null ? Map.of() : group.getBrokerAddrs();
  }

  Optional<Member> findMaster() {
    String address = registered().get(MixAll.MASTER_ID);
    return members.stream().filter(one -> one.address().equals(address)).findFirst();
  }

  Member master() {
    return findMaster().orElseThrow();
  }

  List<Member> replicas() {
    Member master = master();
    return members.stream().filter(one -> !one.equals(master)).toList();
  }

  boolean hasController() {
    return Boolean.parseBoolean(masterSettings().getProperty("enableControllerMode"));
  }

  /** The replicas that a controller can elect, and then the master. */
  List<Member> possibleMasters() {
    List<Member> possible = new ArrayList<>(hasController() ? replicas() : List.of());
    possible.add(master());
    return possible;
  }

  /** Changes settings of a running broker, which also writes them to its broker.conf. */
  void configure(Member member, Map<String, String> settings) throws Exception {
    Properties changed = new Properties();
    changed.putAll(settings);
    tools.updateBrokerConfig(member.address(), changed);
  }

  Properties masterSettings() {
    return unchecked(() -> tools.getBrokerConfig(master().address()));
  }

  String masterStatistic(String statistic) {
    return unchecked(() -> tools.fetchBrokerRuntimeStats(master().address()))
        .getTable()
        .getOrDefault(statistic, "");
  }

  void kill(Member member) {
    member.process().kill();
    Patience.until(
        "the killed broker is unregistered", () -> !registered().containsValue(member.address()));
  }

  void killAndRestartMaster() {
    restart(master(), Map.of());
  }

  /** Kills a broker, adds these settings to its broker.conf, and starts it again. */
  void restart(Member member, Map<String, String> settings) {
    kill(member);
    member.process().startWith(settings);
    awaitAllMembers();
  }

  TopicAudit audit() {
    return transport.admin().audit(topic);
  }

  /** Sends one message of this many bytes once, and returns whether it was confirmed. */
  boolean send(int bytes) {
    return send(topic, 0, bytes);
  }

  boolean send(String topic, int lane, int bytes) {
    byte[] body = new byte[bytes];
    new Random(1).nextBytes(body); // so that compression does not shrink it
    Outgoing message =
        new Outgoing(UUID.randomUUID().toString(), topic, lane, "key" + lane, Map.of(), body);
    return transport.send(message).handle((_, failure) -> failure == null).join();
  }

  void awaitConfirm() {
    Patience.until("a send to " + name + " is confirmed", () -> send(1));
  }

  long firstOffset() {
    return unchecked(() ->
        RocketBrokerLookup.internalApi(tools)
            .getMinOffset(master().address(), queue(), Patience.limit().toMillis()));
  }

  /** The end of the queue, once the master has indexed all that it has stored. */
  long endOffset() {
    Patience.until("all is indexed", () -> masterStatistic("dispatchBehindBytes").equals("0"));
    return unchecked(() ->
        RocketBrokerLookup.internalApi(tools)
            .getMaxOffset(master().address(), queue(), Patience.limit().toMillis()));
  }

  private MessageQueue queue() {
    return new MessageQueue(topic, name, 0);
  }

  @Override
  public void close() {
    transport.close();
    members.forEach(member -> member.process().close());
  }
}
