// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.audit.AuditMode;
import io.bowline.message.Message;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** With no setting, a service logs that its broker has only one copy of each message. */
final class KafkaDefaultAuditIT {
  private final String local = Servers.kafka().address();

  /** An address of the test's server that is not named loopback. */
  private final String remote = local.replaceFirst("localhost|127[.]0[.]0[.]1", "0.0.0.0");

  private final Logger ours = (Logger) LoggerFactory.getLogger("io.bowline");
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

  @BeforeEach
  void listen() {
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    ours.addAppender(logged);
  }

  @AfterEach
  void stopListening() {
    ours.detachAppender(logged);
  }

  private boolean isAudited(String topic) {
    return logged.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.startsWith("Audit of") && line.contains(topic));
  }

  private static Bowline connect(Bowline.Builder builder) {
    return builder.connectTimeout(Patience.connect()).connect();
  }

  private static String createTopic(Bowline bowline) {
    String topic = PlainKafka.name();
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1));
    return topic;
  }

  private static String sendToNewTopic(Bowline bowline) {
    String topic = createTopic(bowline);
    bowline.producer("shop").open().send(Message.to(topic)).join();
    return topic;
  }

  @Test
  void eachTopicInUseIsAuditedExceptOnLoopbackOrIfThatIsOff() {
    try (Bowline laptop = connect(Bowline.at(local));
        Bowline off = connect(Bowline.at(remote).audit(AuditMode.OFF));
        Bowline usual = connect(Bowline.at(remote))) {
      String ofLaptop = sendToNewTopic(laptop);
      String unwanted = sendToNewTopic(off);
      String sent = sendToNewTopic(usual);
      String read = createTopic(usual);
      usual.consumer(read, read).start(_ -> {});

      Patience.until("both are audited", () -> isAudited(sent) && isAudited(read));
      assertFalse(isAudited(ofLaptop));
      assertFalse(isAudited(unwanted));
    }
  }
}
