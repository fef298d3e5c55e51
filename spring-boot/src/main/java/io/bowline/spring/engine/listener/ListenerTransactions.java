// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.jdbc.ManagedTransactions;
import io.bowline.spring.engine.transaction.PlatformTransactions;
import java.util.Set;
import org.jspecify.annotations.Nullable;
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
public final class ListenerTransactions {
  private static final Set<Integer> JOINING =
      Set.of(
          TransactionDefinition.PROPAGATION_REQUIRED,
          TransactionDefinition.PROPAGATION_SUPPORTS,
          TransactionDefinition.PROPAGATION_MANDATORY);

  private final ManagedTransactions usual;
  private final BeanFactory beans;
  private final TransactionAttributeSource attributes;

  /**
   * The attributes that an inbox takes over.
   *
   * @param timeout in seconds; negative for that of the manager
   */
  record Asked(int isolation, int timeout) {
    static final Asked USUAL =
        new Asked(
            TransactionDefinition.ISOLATION_READ_COMMITTED, TransactionDefinition.TIMEOUT_DEFAULT);
  }

  public ListenerTransactions(ManagedTransactions usual, BeanFactory beans) {
    this.usual = usual;
    this.beans = beans;
    this.attributes =
        beans
            .getBeanProvider(TransactionAttributeSource.class)
            .getIfUnique(() -> new AnnotationTransactionAttributeSource(false));
  }

  /** Transactions with these attributes. */
  ManagedTransactions with(Asked asked) {
    return usual instanceof PlatformTransactions spring
        ? spring.with(asked.isolation, asked.timeout)
        : usual;
  }

  /**
   * Checks that the manager's transactions include the database of the inbox.
   *
   * @throws IllegalStateException if they do not
   */
  void requireDatabase(Listener listener) {
    if (usual instanceof PlatformTransactions spring && spring.excludesDatabase()) {
      throw listener
          .methods()
          .get(0)
          .refused(
              "it has an inbox, but the transactions of %s do not include the DataSource, so no message could ever be processed. Make the manager of the DataSource the primary one; with JTA, use a DataSource that enlists its connections"
                  .formatted(spring));
    }
  }

  /**
   * What the methods of a listener ask for.
   *
   * @throws IllegalStateException if an inbox cannot do that
   */
  Asked askedBy(Listener listener) {
    ListenerMethod first = listener.methods().get(0);
    Asked asked = askedBy(first);
    for (ListenerMethod method : listener.methods()) {
      if (!askedBy(method).equals(asked)) {
        throw method.refused(
            "it shares an inbox with %s, so isolation and timeout of @Transactional must be the same on both"
                .formatted(first));
      }
    }
    return asked;
  }

  private Asked askedBy(ListenerMethod method) {
    TransactionAttribute declared =
        attributes.getTransactionAttribute(method.declared(), method.beanClass());
    if (declared == null) {
      return Asked.USUAL;
    }
    int isolation = declared.getIsolationLevel();
    Asked asked =
        new Asked(
            isolation == TransactionDefinition.ISOLATION_DEFAULT
                ? Asked.USUAL.isolation
                : isolation,
            declared.getTimeout());
    String conflict = conflict(declared);
    conflict = conflict == null ? conflictOfManager(method, declared, asked) : conflict;
    if (conflict != null) {
      throw method.refused("it has an inbox, and its @Transactional " + conflict);
    }
    return asked;
  }

  private static @Nullable String conflict(TransactionAttribute declared) {
    if (declared.isReadOnly()) {
      return "is readOnly, but the inbox writes: put @Transactional without it on the method";
    }
    if (!JOINING.contains(declared.getPropagationBehavior())) {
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

  private @Nullable String conflictOfManager(
      ListenerMethod method, TransactionAttribute declared, Asked asked) {
    TransactionManager named = manager(method, declared);
    if (usual instanceof PlatformTransactions spring) {
      if (spring.isJta() && asked.isolation != Asked.USUAL.isolation) {
        return "has an isolation, which JTA cannot set: remove it, and set it on the data source";
      }
      return named == null || spring.areOf(named)
          ? null
          : "uses another transaction manager than the inbox, so its changes could be committed"
              + " twice: use the primary one, or remove the inbox";
    }
    return asked.equals(Asked.USUAL)
        ? null
        : "has an isolation or timeout, which the application's own bean of type"
            + " ManagedTransactions would ignore: set them there";
  }

  /** The one that Spring would choose; null for the primary one. */
  private @Nullable TransactionManager manager(
      ListenerMethod method, TransactionAttribute declared) {
    String name = declared.getQualifier();
    if (name != null && !name.isBlank()) {
      return BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, name);
    }
    String ofClass = BeanFactoryAnnotationUtils.getQualifierValue(method.beanClass());
    if (ofClass != null && !ofClass.isBlank()) {
      try {
        return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
            beans, TransactionManager.class, ofClass);
      } catch (NoSuchBeanDefinitionException ofSomethingElse) {
        return configured();
      }
    }
    return configured();
  }

  private @Nullable TransactionManager configured() {
    TransactionManagementConfigurer configurer =
        beans.getBeanProvider(TransactionManagementConfigurer.class).getIfUnique();
    return configurer == null ? null : configurer.annotationDrivenTransactionManager();
  }
}
