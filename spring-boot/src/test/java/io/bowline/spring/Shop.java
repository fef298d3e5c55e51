// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.testkit.memory.InMemoryBroker;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;

/** A service as Spring's users write it, with a database and a broker of its own. */
public final class Shop {
  public static final String TOPIC = "beans.deduct";

  public final InMemoryBroker broker = InMemoryBroker.named("shop-" + UUID.randomUUID());
  private final boolean jpa;
  private final List<Class<?>> more = new ArrayList<>();
  private final List<String> properties = new ArrayList<>();

  public Shop(boolean jpa) {
    this.jpa = jpa;
  }

  /** Adds a bean, or a configuration of some. */
  public Shop with(Class<?> one) {
    more.add(one);
    return this;
  }

  public Shop property(String name, String value) {
    properties.add(name + "=" + value);
    return this;
  }

  public void run(Consumer<ConfigurableApplicationContext> test) {
    ApplicationContextRunner runner =
        new ApplicationContextRunner()
            .withConfiguration(
                boot(
                    "jdbc.DataSource",
                    "jdbc.DataSourceTransactionManager",
                    "jdbc.JdbcTemplate",
                    "transaction.Transaction",
                    "jackson.Jackson"))
            .withConfiguration(
                AutoConfigurations.of(
                    BowlineAutoConfiguration.class,
                    BowlineJdbcAutoConfiguration.class,
                    BowlineTransactionAutoConfiguration.class,
                    BowlineListenerAutoConfiguration.class,
                    BowlineHealthAutoConfiguration.class))
            .withPropertyValues(
                "spring.application.name=shop",
                "spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1",
                "bowline.address=" + broker.address(),
                "bowline.connect-timeout=1s",
                "bowline.topics[0].name=" + TOPIC,
                "bowline.topics[0].groups=beans",
                "bowline.outbox.name=trades");
    ApplicationContextRunner whole =
        jpa
            ? runner
                .withConfiguration(boot("orm.jpa.HibernateJpa"))
                .withPropertyValues("spring.jpa.hibernate.ddl-auto=create")
                .withUserConfiguration(WithJpa.class)
            : runner.withUserConfiguration(WithJdbc.class);
    whole
        .withUserConfiguration(more.toArray(Class<?>[]::new))
        .withPropertyValues(properties.toArray(String[]::new))
        .run(context -> {
          if (context.getStartupFailure() != null) {
            throw new AssertionError("It did not start", context.getStartupFailure());
          }
          test.accept(context.getSourceApplicationContext(ConfigurableApplicationContext.class));
        });
  }

  /** Boot's own configurations, which Boot 4 has in packages of their own. */
  public static AutoConfigurations boot(String... names) {
    return AutoConfigurations.of(Stream.of(names).map(Shop::bootClass).toArray(Class<?>[]::new));
  }

  private static Class<?> bootClass(String name) {
    String boot = "org.springframework.boot.";
    String boot3 = boot + "autoconfigure." + name + "AutoConfiguration";
    String boot4 =
        boot
            + name.replace("orm.jpa", "hibernate").replace(".", ".autoconfigure.")
            + "AutoConfiguration";
    ClassLoader loader = Shop.class.getClassLoader();
    return ClassUtils.resolveClassName(ClassUtils.isPresent(boot3, loader) ? boot3 : boot4, loader);
  }

  /** What the service stores. */
  public interface Trades {
    /** In the transaction of the caller, or one of its own. */
    void store(String id);

    int count();
  }

  /** One row. */
  @Entity(name = "trade")
  static class Trade {
    @Id String id = "";
  }

  @Configuration(proxyBeanMethods = false)
  static class WithJdbc {
    @Bean
    Trades trades(JdbcTemplate jdbc) {
      jdbc.execute("create table if not exists trade (id varchar(100) primary key)");
      return new JdbcTrades(jdbc);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @AutoConfigurationPackage
  static class WithJpa {
    @Bean
    Trades trades(JdbcTemplate jdbc, EntityManagerFactory factory) {
      return new JpaTrades(jdbc, SharedEntityManagerCreator.createSharedEntityManager(factory));
    }
  }

  static class JdbcTrades implements Trades {
    private final JdbcTemplate jdbc;

    JdbcTrades(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @Override
    @Transactional
    public void store(String id) {
      jdbc.update("insert into trade values (?)", id);
    }

    @Override
    public int count() {
      return rows(jdbc);
    }
  }

  static class JpaTrades implements Trades {
    private final JdbcTemplate jdbc;
    private final EntityManager entities;

    JpaTrades(JdbcTemplate jdbc, EntityManager entities) {
      this.jdbc = jdbc;
      this.entities = entities;
    }

    @Override
    @Transactional
    public void store(String id) {
      Trade trade = new Trade();
      trade.id = id;
      entities.persist(trade);
    }

    @Override
    public int count() {
      return rows(jdbc);
    }
  }

  private static int rows(JdbcTemplate jdbc) {
    Integer count = jdbc.queryForObject("select count(*) from trade", Integer.class);
    return count == null ? 0 : count;
  }
}
