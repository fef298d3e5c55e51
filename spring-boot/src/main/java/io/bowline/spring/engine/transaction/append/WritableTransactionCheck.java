// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.append;

import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds out whether a direct send joins a transaction of Spring. Thread-safe. */
final class WritableTransactionCheck {
  private static final String TEST_TRANSACTION_CLASS =
      "org.springframework.test.context.transaction.TestTransaction";

  /** Null without Spring's support for tests. */
  private static final @Nullable Method IS_TEST_TRANSACTION_ACTIVE = findTestMethod();

  private WritableTransactionCheck() {}

  private static @Nullable Method findTestMethod() {
    ClassLoader loader = WritableTransactionCheck.class.getClassLoader();
    return ClassUtils.isPresent(TEST_TRANSACTION_CLASS, loader)
        ? ClassUtils.getMethod(
            ClassUtils.resolveClassName(TEST_TRANSACTION_CLASS, loader), "isActive")
        : null;
  }

  static boolean isInWritableTransaction() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && !TrackedTransaction.hasCurrentEnded()
        && (TrackedTransaction.isOpen() || !isInCallbackAfterCommit())
        && !onlyWrapsTest();
  }

  /** For a manager that is no bean, only the stack shows this. */
  private static boolean isInCallbackAfterCommit() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(frame ->
                frame.getMethodName().equals("invokeAfterCommit")
                    && frame
                        .getClassName()
                        .equals(TransactionSynchronizationUtils.class.getName())));
  }

  /** The send of a method that has joined a test's transaction joins too, as in production. */
  private static boolean onlyWrapsTest() {
    return IS_TEST_TRANSACTION_ACTIVE != null
        && Boolean.TRUE.equals(ReflectionUtils.invokeMethod(IS_TEST_TRANSACTION_ACTIVE, null))
        && !TrackedTransaction.isInner()
        && !TransactionalMethod.needsWritableTransaction();
  }

  /** Only a subclass can read the attribute of the {@code @Transactional} method that runs. */
  private abstract static class TransactionalMethod extends TransactionAspectSupport {
    static boolean needsWritableTransaction() {
      TransactionInfo running = currentTransactionInfo();
      TransactionDefinition declared = running == null ? null : running.getTransactionAttribute();
      return declared != null
          && !declared.isReadOnly()
          && declared.getPropagationBehavior() != TransactionDefinition.PROPAGATION_SUPPORTS;
    }
  }
}
