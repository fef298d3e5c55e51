// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.transaction.inbox;

import java.lang.reflect.Method;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.cache.CacheManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Recognizes caches that change only at the commit. In a shared transaction, a message would read
 * from them what an earlier message has evicted.
 */
public final class TransactionAwareCacheDetector {
  /** The package is given by its name, since the application need not have this part of Spring. */
  private static final String SPRING_CACHE_TRANSACTION_PACKAGE =
      "org.springframework.cache.transaction";

  private TransactionAwareCacheDetector() {}

  /** Whether a bean is a transaction-aware cache manager. */
  public static boolean hasTransactionAwareCacheManager(BeanFactory beans) {
    return beans.getBeanProvider(CacheManager.class).stream()
        .anyMatch(TransactionAwareCacheDetector::isTransactionAware);
  }

  private static boolean isTransactionAware(CacheManager caches) {
    Method getter = ClassUtils.getMethodIfAvailable(caches.getClass(), "isTransactionAware");
    if (getter == null) {
      return isCacheProxyOrCallback(caches);
    }
    ReflectionUtils.makeAccessible(getter);
    return Boolean.TRUE.equals(ReflectionUtils.invokeMethod(getter, caches));
  }

  /** Whether this is Spring's proxy for such caches, or a callback of one of them. */
  static boolean isCacheProxyOrCallback(Object candidate) {
    return candidate.getClass().getPackageName().equals(SPRING_CACHE_TRANSACTION_PACKAGE);
  }
}
