// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.engine.framework.ServiceDescription;
import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.move.engine.PlacementStore;
import io.bowline.retrystore.InMemoryRetryStore;
import io.bowline.retrystore.RetryStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;

/**
 * Gives the listeners of a test context stores in memory, where their own belong to a real broker.
 * They would otherwise be held. The same goes for stores that a cached context in memory has
 * reserved. It must be created while its context loads. Thread-safe.
 */
public final class TestContextStoreIsolation {
  private final boolean isTestContext = TestContextBrokerIsolation.isLoadingCachedTestContext();
  private final RetryStore retryStore = new InMemoryRetryStore();
  private final GapStore gapStore = new InMemoryGapStore();
  private final ObjectProvider<TestContextStoreReservation> reservation;

  public TestContextStoreIsolation(ObjectProvider<TestContextStoreReservation> reservation) {
    this.reservation = reservation;
  }

  /**
   * Chooses the default retry store bean. A test that injects it must see the keys of its own
   * listeners, and not those of the real service. A second broker may be real, and needs the table.
   */
  public static RetryStore replaceIfOfOtherBroker(RetryStore store, ApplicationContext context) {
    boolean isTestInMemory =
        TestContextBrokerIsolation.isLoadingCachedTestContext()
            && context.getEnvironment().getProperty("bowline.address", "").startsWith("memory:")
            && context.getBeanNamesForType(Bowline.class).length == 1;
    boolean isOfOtherBroker =
        (isTestInMemory && recordsAnyGroup(store))
            || context.getBean(TestContextStoreReservation.class).checkIfReservedByOther();
    return isOfOtherBroker ? new InMemoryRetryStore() : store;
  }

  private static boolean recordsAnyGroup(RetryStore store) {
    try {
      return PlacementStore.of(store).stream()
          .flatMap(placements -> placements.readAll().stream())
          .anyMatch(placement -> !placement.owner().isOutbox());
    } catch (RuntimeException _) { // each consumer checks again when it starts
      return false;
    }
  }

  /** Records that a listener uses the retry store or the gap store. */
  public void reserveStores() {
    reservation.ifAvailable(TestContextStoreReservation::reserveStores);
  }

  /** Replaces the gap store of the service's database, if another context has reserved that. */
  public void replaceGapStoreIfReserved(ConsumerBuilder builder) {
    if (reservation.stream().anyMatch(TestContextStoreReservation::checkIfReservedByOther)) {
      builder.gapStore(gapStore);
    }
  }

  /** The stores that replace those of a real broker; null outside a test context. */
  public ServiceDescription.@Nullable TestStores replacements() {
    return isTestContext ? new ServiceDescription.TestStores(retryStore, gapStore) : null;
  }
}
