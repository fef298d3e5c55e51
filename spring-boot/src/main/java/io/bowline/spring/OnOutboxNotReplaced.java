// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxStore;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.annotation.OrderUtils;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Matches unless the application has an {@link OutboxStore} that takes the place of the starter's.
 * A store that the relay gets even beside the starter's, as the primary bean, by its name or by its
 * priority, may wrap that one, which therefore stays.
 */
final class OnOutboxNotReplaced implements ConfigurationCondition {
  /** The name of the parameter by which {@link RelayConfiguration} asks for its store. */
  private static final String INJECTED_NAME = "outbox";

  @Override
  public ConfigurationPhase getConfigurationPhase() {
    return ConfigurationPhase.REGISTER_BEAN;
  }

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    ConfigurableListableBeanFactory beans = Objects.requireNonNull(context.getBeanFactory());
    List<String> own =
        Stream.of(beans.getBeanNamesForType(OutboxStore.class, true, false))
            .filter(beans::containsBeanDefinition)
            .filter(name -> isCandidate(beans.getBeanDefinition(name)))
            .toList();
    return own.isEmpty()
        || own.contains(INJECTED_NAME)
        || Stream.of(beans.getAliases(INJECTED_NAME)).anyMatch(own::contains)
        || own.stream().map(beans::getBeanDefinition).anyMatch(BeanDefinition::isPrimary)
        || own.stream().anyMatch(name -> hasPriority(beans.getType(name, false)));
  }

  private static boolean hasPriority(@Nullable Class<?> type) {
    return type != null && OrderUtils.getPriority(type) != null;
  }

  private static boolean isCandidate(BeanDefinition bean) {
    return bean.isAutowireCandidate()
        && !bean.isFallback()
        && !(bean instanceof AbstractBeanDefinition full && !full.isDefaultCandidate());
  }
}
