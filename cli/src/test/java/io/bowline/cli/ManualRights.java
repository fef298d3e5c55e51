// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import static io.bowline.transport.engine.WatermarkTopics.nameFor;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.cli.TwoTeams.Broker;
import io.bowline.cli.TwoTeams.Logins;
import io.bowline.cli.TwoTeams.Names;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalKafkaListener;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TopicSpec;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Creates users that have only the rights in the tables of the brokers' pages. The servers with
 * access control start on first use, and end with the JVM.
 */
final class ManualRights {
  private static final String PASSWORD = "Very5ecretIndeed";

  private final String topic;
  private final String dead;
  private final String group;
  private final String replayGroup;
  private final boolean hasWatermarks;

  private static final class SecuredKafka {
    static final LocalKafka SERVER = LocalKafka.startSecured();

    static {
      Runtime.getRuntime().addShutdownHook(new Thread(SERVER::close));
    }
  }

  private static final class SecuredRocket {
    static final LocalRocket SERVER =
        LocalRocket.startNew(LocalRocketSetup.plain().superUser("boss", PASSWORD));

    static {
      Runtime.getRuntime().addShutdownHook(new Thread(SERVER::close));
    }
  }

  /**
   * @param hasWatermarks false for the rights in the manual of 2.0.0
   */
  ManualRights(Names names, boolean hasWatermarks) {
    this.topic = names.topic();
    this.dead = topic + "-dead";
    this.group = names.group();
    this.replayGroup = TopicSpec.replayGroup(group);
    this.hasWatermarks = hasWatermarks;
  }

  Logins createOn(Broker broker) throws Exception {
    return switch (broker) {
      case KAFKA -> createOnKafka();
      case RABBITMQ -> createOnRabbit();
      case ROCKETMQ -> createOnRocket();
    };
  }

  private static String newUser() {
    return "team" + UUID.randomUUID().toString().substring(0, 8);
  }

  private Logins createOnKafka() throws Exception {
    KafkaUser creator = new KafkaUser();
    KafkaUser shop = new KafkaUser();
    KafkaUser billing = new KafkaUser();
    creator.allow(TOPIC, topic, CREATE, DESCRIBE, DESCRIBE_CONFIGS);
    creator.allow(TOPIC, dead, CREATE, DESCRIBE, DESCRIBE_CONFIGS);
    shop.allow(TOPIC, topic, WRITE);
    billing.allow(TOPIC, topic, READ);
    billing.allow(GROUP, group, READ);
    billing.allow(TOPIC, dead, READ, WRITE);
    billing.allow(GROUP, replayGroup, DESCRIBE);
    if (hasWatermarks) {
      creator.allow(TOPIC, nameFor(topic), CREATE, DESCRIBE);
      shop.allow(TOPIC, nameFor(topic), WRITE);
      billing.allow(TOPIC, nameFor(topic), READ);
      billing.allow(GROUP, nameFor(group), READ);
    }
    String owner = SecuredKafka.SERVER.address();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", owner.replace("kafka://", "")))) {
      return new Logins(owner, creator.create(admin), shop.create(admin), billing.create(admin));
    }
  }

  private static final class KafkaUser {
    private final String name = newUser();
    private final List<AclBinding> rights = new ArrayList<>();

    void allow(ResourceType type, String resource, AclOperation... operations) {
      for (AclOperation operation : operations) {
        rights.add(
            new AclBinding(
                new ResourcePattern(type, resource, PatternType.LITERAL),
                new AccessControlEntry("User:" + name, "*", operation, AclPermissionType.ALLOW)));
      }
    }

    /** Returns the user's address. The broker applies the password before the rights. */
    String create(Admin admin) throws Exception {
      var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion(name, scram, PASSWORD)))
          .all()
          .get();
      admin.createAcls(rights).all().get();
      Patience.until(
          "the broker knows the rights",
          () ->
              admin
                  .describeAcls(AclBindingFilter.ANY)
                  .values()
                  .toCompletionStage()
                  .toCompletableFuture()
                  .join()
                  .containsAll(rights));
      return "kafka://%s:%s@%s?security.protocol=SASL_PLAINTEXT&sasl.mechanism=SCRAM-SHA-256"
          .formatted(name, PASSWORD, SecuredKafka.SERVER.hostOf(LocalKafkaListener.SASL_CLEAR));
    }
  }

  private Logins createOnRocket() throws Exception {
    RocketUser creator = new RocketUser();
    RocketUser shop = new RocketUser();
    RocketUser billing = new RocketUser();
    String creating = "Create,Get,Update,Pub";
    creator.allow(creating, "Topic:" + topic, "Topic:" + dead);
    creator.allow(creating, "Group:" + group, "Group:" + replayGroup.replace(".", "--"));
    creator.allow("List", "Group:*");
    shop.allow("Pub", "Topic:" + topic);
    billing.allow(hasWatermarks ? "Get,Sub" : "Sub", "Topic:" + topic, "Group:" + group);
    billing.allow("Pub", "Topic:" + dead);
    if (hasWatermarks) {
      billing.allow("List", "Group:*");
      creator.allow(creating, "Topic:" + nameFor(topic), "Group:" + nameFor(group));
      shop.allow("Pub", "Topic:" + nameFor(topic));
      billing.allow("Get,Sub", "Topic:" + nameFor(topic), "Group:" + nameFor(group));
    }
    var tools =
        new DefaultMQAdminExt(
            new AclClientRPCHook(new SessionCredentials("boss", PASSWORD)),
            Patience.limit().toMillis());
    tools.setNamesrvAddr(
        BrokerAddress.parse(SecuredRocket.SERVER.address()).query().get("namesrv"));
    tools.setInstanceName(newUser());
    tools.start();
    try {
      return new Logins(
          rocketAddress("boss"), creator.create(tools), shop.create(tools), billing.create(tools));
    } finally {
      Thread.ofVirtual().start(tools::shutdown); // it takes seconds
    }
  }

  private static String rocketAddress(String user) {
    return SecuredRocket.SERVER.address().replace("://", "://" + user + ":" + PASSWORD + "@")
        + Broker.ROCKET_OPTIONS;
  }

  private static final class RocketUser {
    private final String name = newUser();
    private final List<Map.Entry<String, List<String>>> rights = new ArrayList<>();

    void allow(String actions, String... resources) {
      rights.add(Map.entry(actions, List.of(resources)));
    }

    /** Returns the user's address. */
    String create(DefaultMQAdminExt tools) throws Exception {
      String master = SecuredRocket.SERVER.broker();
      tools.createUser(master, name, PASSWORD, "Normal");
      for (var right : rights) {
        List<String> actions = List.of(right.getKey().split(",", -1));
        tools.createAcl(master, "User:" + name, right.getValue(), actions, List.of(), "Allow");
      }
      return rocketAddress(name);
    }
  }

  /** No user has the management API. */
  private Logins createOnRabbit() {
    String topics = (hasWatermarks ? "^(bowline-watermarks-)?" : "^") + topic;
    String sending = "([.]lanes|[.]lane-[0-9]+)?$";
    String creating = topics + "(-dead)?([.]|$)";
    String watermarks = hasWatermarks ? "|^" + nameFor(topic) + "([.]|$)" : "";
    String probing = hasWatermarks ? "|^%s[.]%s[.]".formatted(topic, group) : "";
    return new Logins(
        Broker.RABBITMQ.address(),
        createRabbitUser(creating, creating, creating),
        createRabbitUser("^$", topics + sending, "^$"),
        createRabbitUser(
            "^$" + watermarks,
            "^" + dead + sending + watermarks + probing,
            "^" + topic + "(-dead)?([.]|$)" + watermarks));
  }

  private static String createRabbitUser(String configure, String write, String read) {
    String user = newUser();
    putToManagement("users/" + user, "{\"password\":\"%s\",\"tags\":\"\"}".formatted(PASSWORD));
    putToManagement(
        "permissions/%2F/" + user,
        "{\"configure\":\"%s\",\"write\":\"%s\",\"read\":\"%s\"}"
            .formatted(configure, write, read));
    return Broker.RABBITMQ.address().replace("guest:guest", user + ":" + PASSWORD);
  }

  static void putToManagement(String path, String json) {
    String api = Servers.rabbitmq().address().replaceFirst(".*management=([^&]*).*", "$1/api/");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(api + path))
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)))
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString(json))
            .build();
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      assertEquals(
          201,
          client.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode());
    }
  }
}
