// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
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
 * Warns of a listener with an inbox that a retry annotation repeats. All its calls then share the
 * inbox's transaction, which commits the changes of the failed ones too.
 */
final class RetryAnnotationCheck {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.retry-in-inbox");

  /** The annotations of Spring and Spring Retry, and that of Resilience4j. */
  private static final Set<String> ANNOTATION_NAMES = Set.of("Retryable", "Retry");

  private RetryAnnotationCheck() {}

  static void warnIfFailedCallsCommit(ListenerMethod method) {
    findRepeatingAnnotation(method)
        .filter(any -> retriesWithoutRollback(method))
        .ifPresent(
            annotation ->
                log.warn(
                    "{} has an inbox and @{}, which repeats the method inside the inbox's"
                        + " transaction. The changes of a failed call are then committed too, so an"
                        + " effect can be doubled. Remove the annotation, and set"
                        + " bowline.listener.retry instead",
                    method,
                    annotation.getType().getSimpleName()));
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
