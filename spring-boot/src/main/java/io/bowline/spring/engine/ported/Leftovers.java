// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.spring.engine.access.SpringProject;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Reports the properties and beans of a ported service that have no effect on Bowline. */
public final class Leftovers {
  private static final Logger log = LoggerFactory.getLogger(Leftovers.class);

  private static final String FAILURES = "bowline.listener.retry and deadLetters";

  /** What takes the place of each type of bean. */
  private static final Map<String, String> REPLACED =
      Map.of(
          "kafka.core.ConsumerFactory", "spring.kafka.consumer",
          "kafka.core.ProducerFactory", "spring.kafka.producer",
          "kafka.config.KafkaListenerContainerFactory", "bowline.listener",
          "kafka.listener.CommonErrorHandler", FAILURES,
          "kafka.retrytopic.RetryTopicConfiguration", FAILURES,
          "kafka.listener.adapter.RecordFilterStrategy", "the annotation's filter",
          "kafka.listener.RecordInterceptor", "a HandlerInterceptor",
          "amqp.rabbit.connection.ConnectionFactory", "spring.rabbitmq",
          "amqp.rabbit.listener.RabbitListenerContainerFactory",
              "bowline.listener and a MessageConverter bean",
          "amqp.rabbit.retry.MessageRecoverer", FAILURES);

  private Leftovers() {}

  /** Logs only names, since a value may be a secret. */
  public static void report(Translation translation, ConfigurableListableBeanFactory beans) {
    if (!translation.unused().isEmpty()) {
      log.info(
          "Bowline's listeners and sender do not need {}. Serializers still get all client"
              + " properties",
          translation.unused());
    }
    translation.project().ifPresent(project -> reportBeans(project, new SpringBeans(beans)));
  }

  private static void reportBeans(SpringProject project, SpringBeans beans) {
    Set<String> found = new TreeSet<>();
    REPLACED.forEach(
        (type, instead) -> {
          if (type.startsWith("kafka.") == (project == SpringProject.KAFKA)) {
            beans.declared(type).forEach(name -> found.add(name + " (use " + instead + ")"));
          }
        });
    if (!found.isEmpty()) {
      log.warn(
          "These beans have no effect on Bowline's listeners and sender: {}. Carry their settings"
              + " over, and remove them when Spring no longer needs them",
          found);
    }
  }
}
