// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.audit.AuditReport;
import io.bowline.audit.Audited;
import io.bowline.audit.Finding;
import io.bowline.audit.Finding.Severity;
import io.bowline.audit.Finding.Status;
import io.bowline.audit.TopicAudit;
import io.bowline.kafka.PlainKafka;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A real broker, some of whose answers are replaced by the errors of managed ones. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaRefusedAuditIT {
  private final String topic = PlainKafka.name();
  private final List<Audited> uses =
      List.of(Audited.topic(topic).groups(topic).deadLetters(topic + ".dead"));

  KafkaRefusedAuditIT() {
    try (Bowline bowline = Patience.connect(Servers.kafka().address())) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(1).deadLetters(topic + ".dead"));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_REQUEST", "UNKNOWN_SERVER_ERROR", "CLUSTER_AUTHORIZATION_FAILED"})
  void withWarnNoRefusedRequestEndsTheAudit(Errors error) throws Exception {
    AtomicInteger untilRefusal = new AtomicInteger();
    try (Bowline bowline = connectRefusing(error, _ -> untilRefusal.decrementAndGet() == 0)) {
      int refused = 0;
      do {
        untilRefusal.set(++refused);
        assertEquals(topic, bowline.audit(AuditMode.WARN, uses).topics().getFirst().topic());
      } while (untilRefusal.get() <= 0);
      assertTrue(refused > 10, "requests: " + refused);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_REQUEST", "UNSUPPORTED_VERSION", "POLICY_VIOLATION"})
  void settingsThatABrokerDoesNotOfferOnlyWarn(Errors error) throws Exception {
    try (Bowline bowline = connectRefusing(error, "describeConfigs"::equals)) {
      TopicAudit audit = bowline.audit(uses).topics().getFirst();
      for (String check : List.of("auto-create-topics", "cleanup-policy", "dead-letters")) {
        assertEquals(Status.UNVERIFIABLE, audit.finding(check).status(), check);
        assertEquals(Severity.WARNING, audit.finding(check).check().severity(), check);
      }
      assertEquals(Status.FAIL, audit.finding("replication-factor").status());
    }
  }

  @Test
  void aGroupThatTheLoginMayNotDescribeIsUnverifiable() throws Exception {
    try (Bowline bowline =
        connectRefusing(Errors.GROUP_AUTHORIZATION_FAILED, request -> request.contains("Group"))) {
      for (AuditReport report : List.of(bowline.audit(uses), bowline.audit(AuditMode.WARN, uses))) {
        Finding group = report.topics().getFirst().finding("group");
        assertEquals(Status.UNVERIFIABLE, group.status(), group::toString);
        assertTrue(group.remedy().contains("describe the group"), group::toString);
      }
    }
  }

  /** Connects with an admin client whose calls fail if their method's name passes the test. */
  private static Bowline connectRefusing(Errors error, Predicate<String> refuses) throws Exception {
    Bowline bowline = Patience.connect(Servers.kafka().address());
    Object shared = field(bowline.admin(), "admin").get(bowline.admin());
    Object real = field(shared, "client").get(shared);
    InvocationHandler handler =
        (_, method, arguments) -> {
          Object result = method.invoke(real, arguments);
          if (method.getName().matches("(describe|list).*") && refuses.test(method.getName())) {
            failFuturesOf(result, error);
          }
          return result;
        };
    field(shared, "client")
        .set(
            shared,
            Proxy.newProxyInstance(
                Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, handler));
    return bowline;
  }

  /** The results of the admin client have no public constructors. */
  private static void failFuturesOf(Object result, Errors error) throws IllegalAccessException {
    KafkaFutureImpl<?> failed = new KafkaFutureImpl<>();
    failed.completeExceptionally(error.exception());
    for (Field field : result.getClass().getDeclaredFields()) {
      field.setAccessible(true);
      if (field.get(result) instanceof KafkaFuture) {
        field.set(result, failed);
      } else if (field.get(result) instanceof Map<?, ?> futures) {
        Map<Object, Object> replaced = new HashMap<>(futures);
        replaced.replaceAll((_, _) -> failed);
        field.set(result, replaced);
      }
    }
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
