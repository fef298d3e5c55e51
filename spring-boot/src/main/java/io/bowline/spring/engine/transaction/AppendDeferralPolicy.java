// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.spring.TransactionalOutbox;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Decides whether an append locks its key at once or at the commit. Thread-safe. */
public final class AppendDeferralPolicy {
  private static final String PREFIX_OF_STARTER_BEANS = "bowline";

  private final @Nullable Boolean immediateAppends;
  private final ConfigurableListableBeanFactory beans;
  private volatile boolean foundInjectedOutbox;

  /**
   * Creates the policy of an application.
   *
   * @param immediateAppends the property {@code bowline.outbox.immediate-appends}; null if unset
   */
  public AppendDeferralPolicy(
      @Nullable Boolean immediateAppends, ConfigurableListableBeanFactory beans) {
    this.immediateAppends = immediateAppends;
    this.beans = beans;
  }

  boolean defersEverything() {
    return Boolean.FALSE.equals(immediateAppends);
  }

  /**
   * Whether an append waits for the commit. Without JPA, a call of {@code append} by default does
   * not, since the deferral costs a round trip. The events of a service with such calls must do the
   * same, or the two would lock rows and keys in opposite orders.
   */
  boolean defersAppend(boolean isJpa, boolean isPublishedEvent) {
    if (immediateAppends != null) {
      return !immediateAppends;
    }
    return isJpa || (isPublishedEvent && !anyBeanInjectsOutbox());
  }

  /**
   * Whether a bean of the application may call {@code append}; an autowired test is no such bean.
   * The answer comes from the beans and not from the calls so far, since all replicas must agree.
   */
  private boolean anyBeanInjectsOutbox() {
    if (!foundInjectedOutbox
        && Stream.of(TransactionalOutbox.class, JdbcOutbox.class)
            .flatMap(type -> Stream.of(beans.getBeanNamesForType(type)))
            .flatMap(outbox -> Stream.of(beans.getDependentBeans(outbox)))
            .anyMatch(this::isApplicationBean)) {
      foundInjectedOutbox = true;
    }
    return foundInjectedOutbox;
  }

  private boolean isApplicationBean(String name) {
    return !name.startsWith(PREFIX_OF_STARTER_BEANS) && beans.containsBeanDefinition(name);
  }
}
