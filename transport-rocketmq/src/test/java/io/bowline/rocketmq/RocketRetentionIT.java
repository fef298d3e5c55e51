// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static io.bowline.rocketmq.ClassicRocket.unchecked;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.gap.Gap.Cause;
import io.bowline.rocketmq.engine.broker.GroupQueueClient;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.transport.Loss;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A broker with small files deletes messages that groups have not read. */
@Tag("long")
final class RocketRetentionIT {
  private static final String TOPIC = "orders";

  /** Loses its only message, so no delivery shows the loss. */
  private static final String QUIET = "quiet";

  private static final int SENT = 30;

  @Test
  void deletedMessagesAreReportedAtTheStartOrWithTheNextDelivery() throws Exception {
    LocalRocketSetup small =
        LocalRocketSetup.plain()
            .broker("mappedFileSizeCommitLog", "1048576")
            .broker("cleanResourceInterval", "200");
    try (LocalRocket broker = LocalRocket.startNew(small);
        Operator operator = new Operator(broker.address());
        Transport transport = open(broker.address());
        Transport proxyOnly = open(broker.address().replaceAll("[?].*", "?namesrv=none"))) {
      transport.admin().ensure(TopicSpec.of(TOPIC).groups("with", "without"));
      transport.admin().ensure(TopicSpec.of(QUIET).groups("with"));
      long deleted = sendAndExpire(operator);

      ReportedLosses ofQuiet = new ReportedLosses();
      transport.subscribe(new SubscriptionSpec(QUIET, "with", 100), ofQuiet).close();
      assertEquals(List.of(1L), ofQuiet.all.stream().map(Loss::messages).toList());

      Loss atStart = lossOf(transport, "with", SENT - deleted);
      assertEquals(List.of(Cause.RETENTION, deleted), List.of(atStart.cause(), atStart.messages()));
      assertEquals(atStart, lossOf(proxyOnly, "without", SENT - deleted));

      ReportedLosses ofNewGroup = new ReportedLosses();
      try (Subscription fresh = transport.subscribe(spec("new"), ofNewGroup)) {
        Reading.receive(fresh, some -> some.size() >= SENT - deleted);
      }
      assertEquals(List.of(), ofNewGroup.all);
    }
  }

  /** Returns how many were deleted: all but those of the newest file. */
  private static long sendAndExpire(Operator operator) throws Exception {
    ClassicRocket classic = new ClassicRocket(operator.tools, operator.master);
    classic.send(QUIET, new byte[1], Map.of("UNIQ_KEY", "only"), 0);
    for (int i = 0; i < SENT; i++) {
      classic.send(TOPIC, new byte[60_000], Map.of("UNIQ_KEY", "id" + i), 0);
    }
    operator.set("fileReservedTime", "0");
    operator.tools.deleteExpiredCommitLogByAddr(operator.master);
    GroupQueueClient queue = classic.queue(TOPIC, "with");
    GroupQueueClient quiet = classic.queue(QUIET, "with");
    Patience.until(
        "a file is deleted, which a broker does from a minute after its start",
        () ->
            unchecked(
                () -> queue.read(SENT, 1).firstOffset() > 0 && quiet.read(1, 1).firstOffset() > 0));
    return queue.read(SENT, 1).firstOffset();
  }

  private static Loss lossOf(Transport transport, String group, long left) {
    ReportedLosses losses = new ReportedLosses();
    try (Subscription member = transport.subscribe(spec(group), losses)) {
      Reading.receive(member, some -> some.size() >= left);
    }
    assertEquals(1, losses.all.size(), losses.all::toString);
    return losses.all.getFirst();
  }

  private static SubscriptionSpec spec(String group) {
    return new SubscriptionSpec(TOPIC, group, 100);
  }

  private static Transport open(String address) {
    return new RocketTransportProvider().open(Patience.config(address));
  }
}
