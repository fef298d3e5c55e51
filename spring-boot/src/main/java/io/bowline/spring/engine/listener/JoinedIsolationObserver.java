// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.MethodClassKey;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.ClassUtils;

/**
 * Warns, once for each method, if {@code @Transactional} asks for a stricter isolation than that of
 * the inbox's transaction which it joins. Spring reports a join to no listener, but looks up the
 * method's attributes for each call. This class passes them on unchanged. Thread-safe.
 */
final class JoinedIsolationObserver implements TransactionAttributeSource {
  private static final Logger log =
      LoggerFactory.getLogger("io.bowline.warnings.ignored-isolation");

  private final TransactionAttributeSource delegate;
  private final PlatformTransactionRunner inboxTransactions;
  private final ListenerTransactionAttributeReader attributeReader;
  private final Set<MethodClassKey> checkedMethods = ConcurrentHashMap.newKeySet();

  private JoinedIsolationObserver(
      TransactionAttributeSource delegate,
      PlatformTransactionRunner inboxTransactions,
      ListenerTransactionAttributeReader attributeReader) {
    this.delegate = delegate;
    this.inboxTransactions = inboxTransactions;
    this.attributeReader = attributeReader;
  }

  /** Observes the transaction interceptors that are beans, unless that is done already. */
  static void install(
      BeanFactory beans,
      PlatformTransactionRunner inboxTransactions,
      ListenerTransactionAttributeReader attributeReader) {
    for (TransactionAspectSupport interceptor :
        beans.getBeanProvider(TransactionAspectSupport.class)) {
      TransactionAttributeSource source = interceptor.getTransactionAttributeSource();
      if (source != null && !(source instanceof JoinedIsolationObserver)) {
        interceptor.setTransactionAttributeSource(
            new JoinedIsolationObserver(source, inboxTransactions, attributeReader));
      }
    }
  }

  @Override
  public boolean isCandidateClass(Class<?> targetClass) {
    return delegate.isCandidateClass(targetClass);
  }

  @Override
  public boolean hasTransactionAttribute(Method method, @Nullable Class<?> targetClass) {
    return delegate.hasTransactionAttribute(method, targetClass);
  }

  @Override
  public @Nullable TransactionAttribute getTransactionAttribute(
      Method method, @Nullable Class<?> targetClass) {
    TransactionAttribute declared = delegate.getTransactionAttribute(method, targetClass);
    if (declared != null
        && PlatformTransactionRunner.isInInboxBelow(declared.getIsolationLevel())
        && checkedMethods.add(new MethodClassKey(method, targetClass))
        && joinsInbox(declared, targetClass == null ? method.getDeclaringClass() : targetClass)) {
      log.warn(
          "The isolation of {} has no effect when it joins the transaction of an inbox, which runs"
              + " at a lower level, so {}. Put @Transactional with the same"
              + " isolation on the listener that calls it. Logged once",
          ClassUtils.getQualifiedMethodName(method, targetClass),
          declared.isReadOnly()
              ? "its reads can see what other transactions commit in between"
              : "it can lose updates");
    }
    return declared;
  }

  private boolean joinsInbox(TransactionAttribute declared, Class<?> beanClass) {
    int propagation = declared.getPropagationBehavior();
    if (propagation != TransactionDefinition.PROPAGATION_NESTED
        && !ListenerTransactionAttributeReader.JOINING_PROPAGATIONS.contains(propagation)) {
      return false;
    }
    try {
      TransactionManager named = attributeReader.resolveTransactionManager(beanClass, declared);
      return named == null || inboxTransactions.isManagedBy(named);
    } catch (BeansException unknownManager) {
      return false; // the interceptor may find it in a way of its own
    }
  }
}
