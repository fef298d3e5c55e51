// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.spring.engine.transaction.inbox.PlatformTransactionRunner;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.util.ClassUtils;

/**
 * Raises the isolation level of an inbox if a {@code @Transactional} method that joins its
 * transaction asks for a stricter one. Spring reports a join to no listener, but looks up the
 * method's attributes for each call. This class passes them on unchanged. Thread-safe.
 */
final class JoinedIsolationObserver implements TransactionAttributeSource {
  private final TransactionAttributeSource delegate;
  private final PlatformTransactionRunner inboxTransactions;
  private final ListenerTransactionAttributeReader attributeReader;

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
        && joinsInbox(declared, targetClass == null ? method.getDeclaringClass() : targetClass)) {
      PlatformTransactionRunner.raiseInboxIsolation(
          declared.getIsolationLevel(), ClassUtils.getQualifiedMethodName(method, targetClass));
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
    } catch (BeansException _) {
      return false; // the interceptor may find it in a way of its own
    }
  }
}
