// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.aop.Advisor;
import org.springframework.aop.aspectj.AspectJPrecedenceInformation;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.transaction.interceptor.RollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/**
 * Refuses a listener method that would be right by itself, but not inside an inbox's transaction.
 */
final class InboxMethodCheck {
  /** The annotations of Spring and Spring Retry, and that of Resilience4j. */
  private static final Set<String> ANNOTATION_NAMES = Set.of("Retryable", "Retry");

  private InboxMethodCheck() {}

  static void requireSafeInTransaction(ListenerMethod method) {
    if (Modifier.isSynchronized(method.declaredMethod().getModifiers())) {
      throw method.declarationError(
          "it is synchronized and has an inbox, which commits only after the lock is released, so"
              + " updates would be lost. Remove synchronized, and lock in a HandlerInterceptor or"
              + " set concurrency = 1");
    }
    Optional<? extends MergedAnnotation<?>> retry = findRepeatingAnnotation(method);
    if (retry.isPresent() && retriesWithoutRollback(method)) {
      throw method.declarationError(
          ("it has an inbox and @%s, which would repeat it inside the inbox's transaction, and so"
               + " double its changes. Remove the annotation, since Bowline rolls back and retries")
              .formatted(retry.get().getType().getSimpleName()));
    }
  }

  /** A stateful retry does not count, since it passes each failure on to its caller. */
  private static Optional<? extends MergedAnnotation<?>> findRepeatingAnnotation(
      ListenerMethod method) {
    return Stream.of(method.declaredMethod(), method.beanClass())
        .flatMap(place -> MergedAnnotations.from(place, SearchStrategy.TYPE_HIERARCHY).stream())
        .filter(annotation -> ANNOTATION_NAMES.contains(annotation.getType().getSimpleName()))
        .findFirst()
        .filter(annotation -> !annotation.getValue("stateful").equals(Optional.of(true)));
  }

  /**
   * Whether the proxy of the bean retries, and no {@code @Transactional} inside that retry marks
   * the transaction for rollback after a failed call.
   */
  private static boolean retriesWithoutRollback(ListenerMethod method) {
    List<Advisor> fromRetryInwards =
        method.advisors().stream().dropWhile(advisor -> !isRetryAdvisor(advisor)).toList();
    return !fromRetryInwards.isEmpty()
        && fromRetryInwards.stream().noneMatch(one -> rollsBackEveryFailure(one, method));
  }

  private static boolean isRetryAdvisor(Advisor advisor) {
    String name =
        advisor instanceof AspectJPrecedenceInformation aspect
            ? aspect.getAspectName()
            : advisor.getAdvice().getClass().getName();
    return name.toLowerCase(Locale.ROOT).contains("retry");
  }

  private static boolean rollsBackEveryFailure(Advisor advisor, ListenerMethod method) {
    TransactionAttributeSource attributes =
        advisor.getAdvice() instanceof TransactionInterceptor transactions
            ? transactions.getTransactionAttributeSource()
            : null;
    TransactionAttribute declared =
        attributes == null
            ? null
            : attributes.getTransactionAttribute(method.declaredMethod(), method.beanClass());
    return declared != null
        && Stream.of(method.declaredMethod().getExceptionTypes())
            .allMatch(thrown -> rollsBackOn(declared, thrown));
  }

  /** Spring rolls back after a checked exception only if a rule names it or a superclass. */
  private static boolean rollsBackOn(TransactionAttribute declared, Class<?> thrown) {
    if (RuntimeException.class.isAssignableFrom(thrown) || Error.class.isAssignableFrom(thrown)) {
      return true;
    }
    return declared instanceof RuleBasedTransactionAttribute rules
        && rules.getRollbackRules().stream()
            .map(RollbackRuleAttribute::getExceptionName)
            .anyMatch(name -> isOrExtends(thrown, name));
  }

  private static boolean isOrExtends(Class<?> thrown, String namePattern) {
    Class<?> parent = thrown.getSuperclass();
    return thrown.getName().contains(namePattern)
        || (parent != null && isOrExtends(parent, namePattern));
  }
}
