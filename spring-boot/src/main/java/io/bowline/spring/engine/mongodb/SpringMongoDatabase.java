// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.mongodb;

import com.mongodb.ClientSessionOptions;
import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import io.bowline.mongodb.MongoTransactions;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/** The database of a {@link MongoTransactionManager}, and its transactions. Thread-safe. */
public final class SpringMongoDatabase {
  private final MongoClient client;
  private final MongoTransactionManager manager;
  private final MongoDatabaseFactory factory;
  private final String databaseName;

  /**
   * The method, called by reflection, that returns the MongoDB session of a transaction. Spring
   * Data has no public one.
   */
  private final Method getSessionMethod;

  private final Method setSessionMethod;

  public SpringMongoDatabase(MongoTransactionManager manager) {
    this.manager = manager;
    this.factory = Objects.requireNonNull(manager.getDatabaseFactory());
    this.client = clientOf(factory);
    this.databaseName = factory.getMongoDatabase().getName();
    try {
      Class<?> holder =
          Class.forName(
              "org.springframework.data.mongodb.MongoResourceHolder",
              false,
              MongoTransactionManager.class.getClassLoader());
      getSessionMethod = holder.getDeclaredMethod("getSession");
      setSessionMethod = holder.getDeclaredMethod("setSession", ClientSession.class);
      ReflectionUtils.makeAccessible(getSessionMethod);
      ReflectionUtils.makeAccessible(setSessionMethod);
    } catch (ReflectiveOperationException changed) {
      throw new IllegalStateException(
          "This version of Spring Data MongoDB is not supported, since Bowline cannot get the"
              + " session of its transactions. Upgrade Bowline",
          changed);
    }
  }

  /**
   * Finds the factory's own client. Only that client accepts its sessions, and it need not be a
   * bean, or the primary one.
   */
  private static MongoClient clientOf(MongoDatabaseFactory factory) {
    try (ClientSession session = factory.getSession(ClientSessionOptions.builder().build())) {
      if (session.getOriginator() instanceof MongoClient client) {
        return client;
      }
      throw new IllegalStateException(
          "Bowline cannot find the MongoClient of the MongoTransactionManager. Give that a"
              + " SimpleMongoClientDatabaseFactory");
    }
  }

  public MongoClient client() {
    return client;
  }

  public String databaseName() {
    return databaseName;
  }

  /** Whether the object is the transaction manager of this database. */
  boolean isManagedBy(Object transactionManager) {
    return manager.equals(transactionManager);
  }

  /**
   * The session of the thread's transaction.
   *
   * @throws IllegalStateException if that is not one of this database
   */
  ClientSession currentSession() {
    Object holder = TransactionSynchronizationManager.getResource(factory);
    if (holder != null
        && ReflectionUtils.invokeMethod(getSessionMethod, holder) instanceof ClientSession session
        && session.hasActiveTransaction()) {
      return session;
    }
    throw new IllegalStateException(
        "The current transaction is not one of MongoDB's database %s, so what is written there would not be part of it: use the MongoTransactionManager, by @Transactional(transactionManager = …)"
            .formatted(databaseName));
  }

  /** Translates an exception of the driver to what {@code MongoTemplate} would throw. */
  RuntimeException translateException(MongoException failure) {
    RuntimeException translated =
        factory.getExceptionTranslator().translateExceptionIfPossible(failure);
    return translated == null ? failure : translated;
  }

  /**
   * New transactions with this timeout, for an inbox. They read from the primary and write to a
   * majority, whatever the client's settings. Every exception rolls them back.
   */
  MongoTransactions inboxTransactions(Duration timeout) {
    DefaultTransactionAttribute definition =
        new DefaultTransactionAttribute(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    definition.setLabels(List.of("mongo:readPreference=primary", "mongo:writeConcern=majority"));
    return work -> {
      TransactionStatus status = manager.getTransaction(definition);
      try {
        ClientSession session = currentSession();
        // Spring Data ignores the timeout of a definition, and would wait for a hanging primary.
        ClientSession committing = MongoTransactions.adopt(session, timeout);
        work.in(session);
        if (status.isRollbackOnly()) { // the manager could roll back without an exception
          throw new UnexpectedRollbackException(
              "The listener returned normally, but its transaction is marked for rollback. That"
                  + " happens when the exception of a @Transactional method is caught: let it"
                  + " propagate, or name it in that method's noRollbackFor");
        }
        ReflectionUtils.invokeMethod(
            setSessionMethod, TransactionSynchronizationManager.getResource(factory), committing);
      } catch (Throwable failure) {
        rollBack(status, failure);
        throw failure;
      }
      manager.commit(status);
    };
  }

  private void rollBack(TransactionStatus status, Throwable failure) {
    try {
      manager.rollback(status);
    } catch (RuntimeException alsoFailed) {
      failure.addSuppressed(alsoFailed);
    }
  }
}
