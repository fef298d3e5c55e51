// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.message.Message;
import io.bowline.spring.ConnectionLog;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** The keys of all appends in a transaction of Spring count together. */
final class LargeTransactionTest {
  @AutoClose private final ConnectionLog log = new ConnectionLog();

  private static void commitKeys(ApplicationContext context, int... keysOfAppends) {
    TransactionalOutbox outbox = context.getBean(TransactionalOutbox.class);
    context
        .getBean(TransactionTemplate.class)
        .executeWithoutResult(
            _ -> IntStream.of(keysOfAppends).forEach(keys -> outbox.append(newKeys(keys))));
  }

  private static List<Message> newKeys(int count) {
    return IntStream.range(0, count)
        .mapToObj(_ -> Message.to(Shop.TOPIC).key(UUID.randomUUID().toString()))
        .toList();
  }

  private List<String> warnings() {
    return log.warnings().stream()
        .filter(line -> line.startsWith("A transaction has appended"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void aLargeTransactionIsReportedAndItsPartsAreNot(String immediateAppends) {
    String name = "job-" + UUID.randomUUID();
    new Shop(false)
        .property("bowline.outbox.name", name)
        .property("bowline.outbox.relay.enabled", "false")
        .property("bowline.outbox.lock-timeout", "10m")
        .property("bowline.outbox.immediate-appends", immediateAppends)
        .run(context -> {
          commitKeys(context, 10_000);
          commitKeys(context, 1);
          assertThat(warnings()).isEmpty();
          commitKeys(context, 10_000, 1);
          assertThat(warnings()).singleElement().asString().contains(name, Shop.TOPIC);
        });
  }
}
