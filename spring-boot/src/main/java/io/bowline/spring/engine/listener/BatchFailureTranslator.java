// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.listener;

import io.bowline.consumer.engine.framework.FailedInBatch;
import io.bowline.engine.CauseChain;
import io.bowline.message.Received;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/** Translates Spring Kafka's {@code BatchListenerFailedException} for the consumer. */
final class BatchFailureTranslator {
  private static final boolean HAS_SPRING_KAFKA =
      ClassUtils.isPresent(
          "org.springframework.kafka.listener.BatchListenerFailedException",
          BatchFailureTranslator.class.getClassLoader());

  private BatchFailureTranslator() {}

  /**
   * What the consumer is to see of the failure of a call with these messages.
   *
   * @param rolledBack whether the failure is known to undo the work on the earlier messages, which
   *     must then not be acknowledged
   */
  static Exception translate(Exception thrown, List<Received> messages, boolean rolledBack) {
    return HAS_SPRING_KAFKA
        ? SpringKafkaTranslator.translate(thrown, messages, rolledBack)
        : thrown;
  }

  /**
   * Holds the code that uses Spring Kafka's classes. It is loaded only if the application has
   * Spring Kafka, which needs spring-tx too.
   */
  private static final class SpringKafkaTranslator {
    /** The classes that roll a transaction back when an exception passes them. */
    private static final Set<String> TRANSACTION_STACK_FRAME_CLASSES =
        Set.of(TransactionAspectSupport.class.getName(), TransactionTemplate.class.getName());

    static Exception translate(Exception thrown, List<Received> messages, boolean rolledBack) {
      BatchListenerFailedException failed =
          CauseChain.find(thrown, BatchListenerFailedException.class).orElse(null);
      if (failed == null) {
        return thrown;
      }
      Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
      Optional<Received> named = findFailedMessage(failed, messages);
      if (named.isEmpty() || rolledBack || isInTransaction() || wasThrownInTransaction(failed)) {
        return cause instanceof Exception exception ? exception : failed;
      }
      return new FailedInBatch(named.get().id(), named.get().origin().position(), cause);
    }

    private static Optional<Received> findFailedMessage(
        BatchListenerFailedException failed, List<Received> messages) {
      ConsumerRecord<?, ?> record = failed.getRecord();
      if (record == null) {
        int index = failed.getIndex();
        return index < 0 ? Optional.empty() : messages.stream().skip(index).findFirst();
      }
      return messages.stream()
          .filter(one -> one.topic().equals(record.topic()))
          .filter(one -> one.origin().lane() == record.partition())
          .filter(one -> one.origin().position().equals(Long.toString(record.offset())))
          .findFirst();
    }

    /**
     * Whether a transaction is active on this thread, as when an interceptor has begun one around
     * the listener's call.
     */
    private static boolean isInTransaction() {
      return TransactionSynchronizationManager.isActualTransactionActive();
    }

    /**
     * Whether the exception was thrown inside a transaction. The stack trace is searched, since a
     * transactional service that the listener has called leaves no other sign of its transaction.
     */
    private static boolean wasThrownInTransaction(Exception failed) {
      return Arrays.stream(failed.getStackTrace())
          .anyMatch(frame -> TRANSACTION_STACK_FRAME_CLASSES.contains(frame.getClassName()));
    }
  }
}
