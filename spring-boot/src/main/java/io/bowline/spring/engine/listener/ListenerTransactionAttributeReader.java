// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;

/**
 * Applies {@code @Transactional} of a listener to the transaction of its inbox. The method only
 * joins that transaction, and Spring ignores most attributes then. Thread-safe.
 */
public final class ListenerTransactionAttributeReader {
  private static final Logger log =
      LoggerFactory.getLogger(ListenerTransactionAttributeReader.class);

  static final Set<Integer> JOINING_PROPAGATIONS =
      Set.of(
          TransactionDefinition.PROPAGATION_REQUIRED,
          TransactionDefinition.PROPAGATION_SUPPORTS,
          TransactionDefinition.PROPAGATION_MANDATORY);

  private final BeanFactory beans;
  private final TransactionAttributeSource attributes;

  /**
   * The attributes of a listener's {@code @Transactional} that apply to the transaction of its
   * inbox.
   *
   * @param isolation negative if the listener names none
   * @param timeoutSeconds in seconds; negative for that of the manager
   */
  public record IsolationAndTimeout(int isolation, int timeoutSeconds) {
    public static final IsolationAndTimeout DEFAULTS =
        new IsolationAndTimeout(
            TransactionDefinition.ISOLATION_READ_COMMITTED, TransactionDefinition.TIMEOUT_DEFAULT);

    /** Takes a missing level for READ COMMITTED, which every inbox provides at least. */
    private IsolationAndTimeout withLeastLevel() {
      return new IsolationAndTimeout(Math.max(isolation, DEFAULTS.isolation), timeoutSeconds);
    }
  }

  /** The end of the error for a listener that names another manager than that of the inbox. */
  public static final String OTHER_MANAGER_MESSAGE =
      "uses another transaction manager than the inbox, so its changes could be committed twice:"
          + " use the primary one, or remove the inbox";

  /** Compares what a listener asks for with what the manager of the inbox can do. */
  public interface TransactionCheck {
    /**
     * Explains why the inbox cannot honour a listener's {@code @Transactional}, as the end of an
     * error message; null if it can.
     *
     * @param namedManager null for the primary manager
     */
    @Nullable String describeAttributeConflict(
        @Nullable TransactionManager namedManager, IsolationAndTimeout isolationAndTimeout);
  }

  public ListenerTransactionAttributeReader(BeanFactory beans) {
    this.beans = beans;
    this.attributes =
        beans
            .getBeanProvider(TransactionAttributeSource.class)
            .getIfUnique(() -> new AnnotationTransactionAttributeSource(false));
  }

  /**
   * The isolation and timeout that the {@code @Transactional} of a listener's methods requests.
   *
   * @throws IllegalStateException if an inbox cannot do that
   */
  public IsolationAndTimeout attributesRequestedBy(Listener listener, TransactionCheck check) {
    ListenerMethod first = listener.methods().getFirst();
    IsolationAndTimeout asked = attributesRequestedBy(first, check);
    for (ListenerMethod method : listener.methods()) {
      IsolationAndTimeout ofMethod = attributesRequestedBy(method, check);
      if (!ofMethod.withLeastLevel().equals(asked.withLeastLevel())) {
        throw method.declarationError(
            "it shares an inbox with %s, so isolation and timeout of @Transactional must be the same on both"
                .formatted(first));
      }
      if (!ofMethod.equals(asked)) {
        log.warn(
            "Only some methods of {} ask for READ_COMMITTED, so their inbox keeps a stricter level"
                + " of the pool. Name that isolation on all of them, or on none",
            listener);
        asked =
            new IsolationAndTimeout(TransactionDefinition.ISOLATION_DEFAULT, asked.timeoutSeconds);
      }
    }
    return asked;
  }

  private IsolationAndTimeout attributesRequestedBy(ListenerMethod method, TransactionCheck check) {
    TransactionAttribute declared = findAttribute(method);
    if (declared == null) {
      return new IsolationAndTimeout(
          TransactionDefinition.ISOLATION_DEFAULT, TransactionDefinition.TIMEOUT_DEFAULT);
    }
    IsolationAndTimeout asked =
        new IsolationAndTimeout(declared.getIsolationLevel(), declared.getTimeout());
    String conflict = findUnsupportedAttribute(declared);
    conflict =
        conflict == null
            ? check.describeAttributeConflict(
                resolveTransactionManager(method.beanClass(), declared), asked.withLeastLevel())
            : conflict;
    if (conflict != null) {
      throw method.declarationError("it has an inbox, and its @Transactional " + conflict);
    }
    return asked;
  }

  /** The {@code @Transactional} that applies to a method; null if there is none. */
  @Nullable TransactionAttribute findAttribute(ListenerMethod method) {
    return attributes.getTransactionAttribute(method.declaredMethod(), method.beanClass());
  }

  private static @Nullable String findUnsupportedAttribute(TransactionAttribute declared) {
    if (declared.isReadOnly()) {
      return "is readOnly, but the inbox writes: put @Transactional without it on the method";
    }
    if (!JOINING_PROPAGATIONS.contains(declared.getPropagationBehavior())) {
      return "has a propagation that does not simply join the transaction of the inbox: use"
          + " REQUIRED";
    }
    if (declared.getIsolationLevel() == TransactionDefinition.ISOLATION_READ_UNCOMMITTED) {
      return "has the isolation READ_UNCOMMITTED, but the inbox must see only what is committed:"
          + " use READ_COMMITTED";
    }
    if (declared instanceof RuleBasedTransactionAttribute rules
        && rules.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance)) {
      return "has noRollbackFor, but the inbox rolls back after every exception: remove it, and"
          + " catch the exception in the method";
    }
    return null;
  }

  /** The transaction manager that Spring would choose for a method; null for the primary one. */
  @Nullable TransactionManager resolveTransactionManager(
      Class<?> beanClass, TransactionAttribute declared) {
    String name = declared.getQualifier();
    if (name != null && !name.isBlank()) {
      return BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, name);
    }
    String ofClass = BeanFactoryAnnotationUtils.getQualifierValue(beanClass);
    if (ofClass != null && !ofClass.isBlank()) {
      try {
        return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
            beans, TransactionManager.class, ofClass);
      } catch (NoSuchBeanDefinitionException _) {
        return managerOfConfigurer();
      }
    }
    return managerOfConfigurer();
  }

  private @Nullable TransactionManager managerOfConfigurer() {
    TransactionManagementConfigurer configurer =
        beans.getBeanProvider(TransactionManagementConfigurer.class).getIfUnique();
    return configurer == null ? null : configurer.annotationDrivenTransactionManager();
  }
}
