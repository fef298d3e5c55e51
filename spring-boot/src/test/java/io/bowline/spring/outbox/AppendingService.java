// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.message.BowlineEvent;
import io.bowline.message.Message;
import io.bowline.spring.Shop;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.spring.database.JpaServiceIT;
import io.bowline.spring.database.JpaServiceIT.Parcel;
import io.bowline.testkit.Patience;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/** A service with three transaction managers for one database. Each parcel has one message. */
public final class AppendingService {
  public final ApplicationContext context;
  final EntityManager entities;
  public final JdbcTemplate jdbc;
  public final TransactionalOutbox outbox;
  public final PlatformTransactionManager jpaBean;
  public final PlatformTransactionManager jdbcBean;

  /** No bean, as that of ShedLock. */
  final PlatformTransactionManager ofLibrary;

  private final Shop shop;

  @BowlineEvent(topic = Shop.TOPIC, key = "key", type = "parcel.stored")
  record ParcelStored(String key, long id) {}

  private AppendingService(Shop shop, ApplicationContext context) {
    this.shop = shop;
    this.context = context;
    entities =
        SharedEntityManagerCreator.createSharedEntityManager(
            context.getBean(EntityManagerFactory.class));
    jdbc = context.getBean(JdbcTemplate.class);
    outbox = context.getBean(TransactionalOutbox.class);
    jpaBean = context.getBean(PlatformTransactionManager.class);
    jdbcBean = new DataSourceTransactionManager(context.getBean(DataSource.class));
    context.getAutowireCapableBeanFactory().initializeBean(jdbcBean, "jdbc");
    ofLibrary = new DataSourceTransactionManager(context.getBean(DataSource.class));
  }

  /** The settings for an empty schema of PostgreSQL, MariaDB or H2. */
  public static Shop shopOn(String database) {
    return new Shop(true)
        .property("spring.datasource.url", JpaServiceIT.emptySchema(database))
        .property("spring.datasource.hikari.minimum-idle", "1")
        .property("bowline.create-tables", "always");
  }

  public static void run(Shop shop, Consumer<AppendingService> test) {
    shop.run(context -> test.accept(new AppendingService(shop, context)));
  }

  /** Runs work with the propagation REQUIRES_NEW. */
  public static void commit(PlatformTransactionManager manager, Runnable work) {
    TransactionTemplate transaction = new TransactionTemplate(manager);
    transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    transaction.executeWithoutResult(_ -> work.run());
  }

  /** Creates a HibernateTransactionManager as a bean. Spring 7 has it in another package. */
  PlatformTransactionManager createHibernateManager() {
    String spring7 = "org.springframework.orm.jpa.hibernate.HibernateTransactionManager";
    String name =
        ClassUtils.isPresent(spring7, null)
            ? spring7
            : spring7.replace("jpa.hibernate", "hibernate5");
    BeanWrapper manager = new BeanWrapperImpl(ClassUtils.resolveClassName(name, null));
    manager.setPropertyValue("sessionFactory", context.getBean(EntityManagerFactory.class));
    manager.setPropertyValue("dataSource", context.getBean(DataSource.class));
    return (PlatformTransactionManager)
        context
            .getAutowireCapableBeanFactory()
            .initializeBean(manager.getWrappedInstance(), "hibernate");
  }

  void insert(long id) {
    jdbc.update("insert into parcel (id, street) values (?, '')", id);
  }

  Parcel persist(long id) {
    Parcel parcel = new Parcel();
    parcel.id = id;
    entities.persist(parcel);
    return parcel;
  }

  void append(String key, long id) {
    outbox.append(new ParcelStored(key, id));
  }

  /** The message of a parcel, without a key if that is null. */
  static Message message(@Nullable String key, long id) {
    Message message = Message.to(Shop.TOPIC).text(Long.toString(id));
    return key == null ? message : message.key(key);
  }

  /** Appends through the JdbcOutbox, with the connection of the current transaction. */
  void appendDirectly(String key, long id) {
    Connection connection = DataSourceUtils.getConnection(context.getBean(DataSource.class));
    try {
      context.getBean(JdbcOutbox.class).append(connection, message(key, id));
    } catch (SQLException failure) {
      throw new UncategorizedSQLException("Appending", null, failure);
    }
  }

  void publish(String key, long id) {
    context.publishEvent(new ParcelStored(key, id));
  }

  List<Long> stored() {
    return jdbc.query("select id from parcel order by id", (row, _) -> row.getLong(1));
  }

  /** Waits until the outbox is empty, and returns the ids of the parcels in its messages. */
  List<Long> awaitSent() {
    JdbcOutbox rows = context.getBean(JdbcOutbox.class);
    Patience.until("all is sent", () -> rows.pending().rows() == 0 || rows.pending().parked() > 0);
    assertEquals(List.of(), rows.parked(1));
    return shop.broker.stored(Shop.TOPIC).stream()
        .map(one -> new String(one.body(), UTF_8).replaceAll(".*\"id\":(\\d+).*", "$1"))
        .map(Long::valueOf)
        .toList();
  }
}
