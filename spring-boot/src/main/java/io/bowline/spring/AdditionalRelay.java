// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.spring.engine.lifecycle.LifecyclePhases;
import io.bowline.spring.engine.lifecycle.RelayLifecycle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;

/**
 * Runs a relay for the store of {@link TransactionalOutbox}, if Spring has given the starter's
 * relay an unrelated store. Where a bean might wrap that store or relay it, this only warns, since
 * a further relay would bypass that bean. Thread-safe.
 */
final class AdditionalRelay implements SmartLifecycle {
  private static final Logger log =
      LoggerFactory.getLogger("io.bowline.warnings.second-outbox-store");

  private static final String STORE_BEAN = "bowlineOutbox";
  private static final String TRANSACTIONAL_OUTBOX_BEAN = "bowlineTransactionalOutbox";
  private static final String RELAY_BEAN = "bowlineRelay";

  private final OutboxStore relayedStore;
  private final ConfigurableListableBeanFactory beans;
  private final BooleanSupplier lacksOutboxTable;
  private final BooleanSupplier canRelay;
  private final Function<OutboxStore, RelayLifecycle> relayFactory;
  private boolean storesAreChecked;
  private volatile Optional<RelayLifecycle> relay = Optional.empty();
  private volatile boolean running;

  /**
   * Looks at the stores only when it starts, once all beans have got theirs.
   *
   * @param relayedStore the store of the starter's relay
   * @param lacksOutboxTable asks the database; called only if the starter's store is still unused
   */
  AdditionalRelay(
      OutboxStore relayedStore,
      ConfigurableListableBeanFactory beans,
      BooleanSupplier lacksOutboxTable,
      BooleanSupplier canRelay,
      Function<OutboxStore, RelayLifecycle> relayFactory) {
    this.relayedStore = relayedStore;
    this.beans = beans;
    this.lacksOutboxTable = lacksOutboxTable;
    this.canRelay = canRelay;
    this.relayFactory = relayFactory;
  }

  Optional<RelayLifecycle> relay() {
    return relay;
  }

  @Override
  public synchronized void start() {
    running = true;
    if (!storesAreChecked) {
      storesAreChecked = true;
      findUsableStoreBean().ifPresent(this::createRelayOrWarn);
    }
    relay.ifPresent(RelayLifecycle::start);
  }

  /**
   * A lazy store that cannot be created must not fail the start, since the service may not use it.
   */
  private Optional<String> findUsableStoreBean() {
    try {
      Optional<String> storeBean = findStoreBean();
      storeBean.ifPresent(beans::getBean);
      return storeBean;
    } catch (RuntimeException failure) {
      warnWhenStoreIsCreated(
          "it could not be checked: " + NestedExceptionUtils.getMostSpecificCause(failure));
      return Optional.empty();
    }
  }

  /** Only the creation of a lazy store shows that the service uses it. */
  private void warnWhenStoreIsCreated(String causeAtStart) {
    if (!canRelay.getAsBoolean()
        || beans.getBeanNamesForType(OutboxStore.class, true, false).length <= 1) {
      return;
    }
    AtomicBoolean hasWarned = new AtomicBoolean();
    beans.addBeanPostProcessor(
        new BeanPostProcessor() {
          @Override
          public Object postProcessAfterInitialization(Object bean, String name) {
            if ((name.equals(STORE_BEAN) || name.equals(TRANSACTIONAL_OUTBOX_BEAN))
                && hasWarned.compareAndSet(false, true)) {
              log.warn(
                  "The starter's relay reads outbox {}, and the lazy store of TransactionalOutbox"
                      + " gets no relay of its own. Unless another relay reads that store, its"
                      + " messages wait until you restart the service. At the start, {}",
                  relayedStore.name(),
                  causeAtStart);
            }
            return bean;
          }
        });
  }

  /** The starter's store, or the application's bean that has taken its place. */
  private Optional<String> findStoreBean() {
    if (beans.containsLocalBean(STORE_BEAN)) {
      // Creating a lazy store would make the service need a table that it does not use.
      if (!beans.containsSingleton(STORE_BEAN) && lacksOutboxTable.getAsBoolean()) {
        warnWhenStoreIsCreated("its table was missing");
        return Optional.empty();
      }
      return Optional.of(STORE_BEAN);
    }
    if (beans.containsLocalBean(TRANSACTIONAL_OUTBOX_BEAN)) {
      beans.getBean(TRANSACTIONAL_OUTBOX_BEAN); // a lazy bean has no dependencies yet
    }
    return Stream.of(beans.getDependenciesForBean(TRANSACTIONAL_OUTBOX_BEAN))
        .filter(name -> isOfType(name, OutboxStore.class))
        .findFirst();
  }

  private void createRelayOrWarn(String storeBean) {
    if (!(beans.getBean(storeBean) instanceof OutboxStore store)
        || store.equals(relayedStore)
        || !canRelay.getAsBoolean()) {
      return;
    }
    Set<String> users = findUsersOf(storeBean);
    boolean hasSameName = Objects.equals(store.name(), relayedStore.name()); // a mock has none
    boolean isWrapped = hasSameName && users.contains(RELAY_BEAN);
    if (isWrapped || users.stream().anyMatch(name -> isOfType(name, OutboxRelay.class))) {
      return;
    }
    if (!hasSameName && users.isEmpty()) {
      relay = Optional.of(relayFactory.apply(store));
      return;
    }
    log.warn(
        "TransactionalOutbox appends to outbox {} (bean {}), but the starter's relay reads another"
            + " bean of type OutboxStore, with the outbox name {}. Unless that bean wraps the"
            + " first, or the application runs a relay itself, the appended messages are never"
            + " sent. Declare the other store with @Bean(defaultCandidate = false), not as @Primary"
            + " and not under the name outbox, and give it an OutboxRelay of its own",
        store.name(),
        storeBean,
        relayedStore.name());
  }

  /** The beans that have a store injected, directly or not, other than by TransactionalOutbox. */
  private Set<String> findUsersOf(String storeBean) {
    Set<String> users = new TreeSet<>();
    Deque<String> unvisited = new ArrayDeque<>(List.of(storeBean));
    while (!unvisited.isEmpty()) {
      for (String user : beans.getDependentBeans(unvisited.remove())) {
        if (!isOfType(user, TransactionalOutbox.class) && users.add(user)) {
          unvisited.add(user);
        }
      }
    }
    return users;
  }

  /** Inner beans and objects that were only autowired have names, but are no beans. */
  private boolean isOfType(String name, Class<?> type) {
    return beans.containsBean(name) && beans.isTypeMatch(name, type);
  }

  @Override
  public void stop() {
    running = false;
    relay.ifPresent(RelayLifecycle::stop);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public int getPhase() {
    return LifecyclePhases.RELAYS;
  }
}
