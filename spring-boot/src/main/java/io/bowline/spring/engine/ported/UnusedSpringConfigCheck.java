// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import static java.util.Map.entry;

import io.bowline.spring.engine.access.SpringProject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Logs the properties of a ported service that have no effect on Bowline, and refuses such beans.
 */
public final class UnusedSpringConfigCheck {
  private static final Logger log = LoggerFactory.getLogger(UnusedSpringConfigCheck.class);

  private static final String CONTAINER_REPLACEMENT_ADVICE = "bowline.listener";
  private static final String ERROR_HANDLER_REPLACEMENT_ADVICE =
      "bowline.listener.retry and deadLetters";

  /**
   * For each type of Spring Kafka or Spring AMQP bean that Bowline cannot honour, what to use
   * instead.
   */
  private static final Map<String, String> REPLACEMENTS_BY_BEAN_TYPE =
      Map.ofEntries(
          entry("kafka.core.ConsumerFactory", "spring.kafka.consumer"),
          entry("kafka.core.ProducerFactory", "spring.kafka.producer"),
          entry(
              "boot.autoconfigure.kafka.DefaultKafkaConsumerFactoryCustomizer",
              "spring.kafka.consumer"),
          entry(
              "boot.autoconfigure.kafka.DefaultKafkaProducerFactoryCustomizer",
              "spring.kafka.producer"),
          entry(
              "boot.kafka.autoconfigure.DefaultKafkaConsumerFactoryCustomizer",
              "spring.kafka.consumer"),
          entry(
              "boot.kafka.autoconfigure.DefaultKafkaProducerFactoryCustomizer",
              "spring.kafka.producer"),
          entry(
              "kafka.config.KafkaListenerContainerFactory",
              CONTAINER_REPLACEMENT_ADVICE + " and a RecordMessageConverter bean"),
          entry("kafka.config.ContainerCustomizer", CONTAINER_REPLACEMENT_ADVICE),
          entry("kafka.listener.CommonErrorHandler", ERROR_HANDLER_REPLACEMENT_ADVICE),
          entry("kafka.retrytopic.RetryTopicConfiguration", ERROR_HANDLER_REPLACEMENT_ADVICE),
          entry("kafka.listener.adapter.RecordFilterStrategy", "the annotation's filter"),
          entry("kafka.listener.RecordInterceptor", "a HandlerInterceptor"),
          entry("kafka.listener.BatchInterceptor", "a HandlerInterceptor"),
          entry("amqp.rabbit.connection.ConnectionFactory", "spring.rabbitmq"),
          entry(
              "amqp.rabbit.listener.RabbitListenerContainerFactory",
              CONTAINER_REPLACEMENT_ADVICE + " and a MessageConverter bean"),
          entry("amqp.rabbit.config.ContainerCustomizer", CONTAINER_REPLACEMENT_ADVICE),
          entry("kafka.annotation.KafkaListenerConfigurer", "a converter bean and @Valid"),
          entry("amqp.rabbit.annotation.RabbitListenerConfigurer", "a converter bean and @Valid"),
          entry("amqp.rabbit.retry.MessageRecoverer", ERROR_HANDLER_REPLACEMENT_ADVICE));

  private UnusedSpringConfigCheck() {}

  /**
   * Logs unused properties and refuses beans without effect. Only names are logged, since a value
   * may be a secret.
   */
  public static void checkUnusedSpringConfiguration(
      SpringPropertyTranslation translation,
      Environment environment,
      ConfigurableListableBeanFactory beans) {
    if (!translation.unusedProperties().isEmpty()) {
      log.info("Bowline's listeners and sender do not need {}", translation.unusedProperties());
    }
    List<String> ignored =
        Binder.get(environment)
            .bind("bowline.ignored-beans", Bindable.listOf(String.class))
            .orElse(List.of());
    translation
        .portedFrom()
        .ifPresent(project ->
            rejectIneffectiveBeans(project, ignored, new SpringMessagingBeanFinder(beans)));
  }

  private static void rejectIneffectiveBeans(
      SpringProject project, List<String> ignoredBeanNames, SpringMessagingBeanFinder beans) {
    Set<String> found = new TreeSet<>();
    REPLACEMENTS_BY_BEAN_TYPE.forEach((type, instead) -> {
      if (type.contains("kafka.") == (project == SpringProject.KAFKA)) {
        beans.applicationBeanNames(type).stream()
            .filter(name -> !ignoredBeanNames.contains(name))
            .forEach(name -> found.add("- " + name + ": use " + instead));
      }
    });
    if (!found.isEmpty()) {
      throw new IllegalStateException(
          "bowline.ported is true, and Bowline cannot honour the settings of these beans:\n"
              + String.join("\n", found)
              + "\n"
              + "Carry their settings over. Then remove the beans, or list those that Spring still"
              + " needs in bowline.ignored-beans");
    }
  }
}
