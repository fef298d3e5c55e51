// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.lock.LockLease;
import io.bowline.lock.LockLeases;
import io.bowline.testkit.BrokenKit.CaughtBy;
import io.bowline.testkit.memory.InMemoryLockLeases;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/** Stores of lock leases with one defect each. */
final class BrokenLockStores {
  private BrokenLockStores() {}

  /** A store without a defect. A broken one overrides some of its methods. */
  static class CorrectStore implements LockLeases {
    final InMemoryLockLeases delegate = new InMemoryLockLeases();

    @Override
    public Optional<LockLease> take(String name, String owner, Duration length) {
      return delegate.take(name, owner, length);
    }

    @Override
    public boolean renew(LockLease lease, Duration length) {
      return delegate.renew(lease, length);
    }

    @Override
    public void giveBack(LockLease lease) {
      delegate.giveBack(lease);
    }
  }

  /** Runs the kit with one store for each realm, which all processes of that realm share. */
  abstract static class KitOnSharedStore extends KeyLockConformance {
    private final Map<String, LockLeases> storesByRealm = new ConcurrentHashMap<>();
    private final Supplier<LockLeases> storeFactory;

    KitOnSharedStore(Supplier<LockLeases> storeFactory) {
      this.storeFactory = storeFactory;
    }

    @Override
    protected Opened open(String realm, Duration lease) {
      return SeverableLeases.process(
          storesByRealm.computeIfAbsent(realm, _ -> storeFactory.get()), lease);
    }

    @Override
    protected Duration patience() {
      return Duration.ofSeconds(15);
    }
  }

  @CaughtBy("oneProcessHoldsANameAndTheOthersDoNot")
  static final class GrantsAHeldLock extends KitOnSharedStore {
    GrantsAHeldLock() {
      super(() ->
          new CorrectStore() {
            @Override
            public Optional<LockLease> take(String name, String owner, Duration length) {
              return super.take(name, owner, length)
                  .or(() -> Optional.of(new LockLease(name, owner, Long.MAX_VALUE)));
            }
          });
    }
  }

  @CaughtBy("oneProcessHoldsANameAndTheOthersDoNot")
  static final class LocksOnlyWithinOneProcess extends KeyLockConformance {
    @Override
    protected Opened open(String realm, Duration lease) {
      return SeverableLeases.process(new InMemoryLockLeases(), lease);
    }

    @Override
    protected Duration patience() {
      return Duration.ofSeconds(15);
    }
  }

  @CaughtBy("neverDoTwoHoldItAtOnce")
  static final class ChecksAndTakesInTwoSteps extends KitOnSharedStore {
    ChecksAndTakesInTwoSteps() {
      super(() ->
          new CorrectStore() {
            private final Map<String, String> owners = new ConcurrentHashMap<>();

            @Override
            public Optional<LockLease> take(String name, String owner, Duration length) {
              if (owners.containsKey(name)) {
                return Optional.empty();
              }
              LockSupport.parkNanos(1_000_000);
              owners.put(name, owner);
              return Optional.of(new LockLease(name, owner, System.nanoTime()));
            }

            @Override
            public boolean renew(LockLease lease, Duration length) {
              return owners.containsKey(lease.name());
            }

            @Override
            public void giveBack(LockLease lease) {
              owners.remove(lease.name());
            }
          });
    }
  }

  @CaughtBy("tokensOnlyGrowFromOneHolderToTheNext")
  static final class RepeatsItsToken extends KitOnSharedStore {
    RepeatsItsToken() {
      super(() ->
          new CorrectStore() {
            @Override
            public Optional<LockLease> take(String name, String owner, Duration length) {
              return super.take(name, owner, length).map(_ -> new LockLease(name, owner, 7));
            }
          });
    }
  }

  @CaughtBy("itIsHeldForLongerThanALeaseAsLongAsItsProcessLives")
  static final class PretendsToRenew extends KitOnSharedStore {
    PretendsToRenew() {
      super(() ->
          new CorrectStore() {
            @Override
            public boolean renew(LockLease lease, Duration length) {
              return true;
            }
          });
    }
  }

  @CaughtBy("aDisconnectedHolderNoticesBeforeAnotherHasTheLock")
  static final class NeverExpiresALease extends KitOnSharedStore {
    NeverExpiresALease() {
      super(() ->
          new CorrectStore() {
            @Override
            public Optional<LockLease> take(String name, String owner, Duration length) {
              return super.take(name, owner, Duration.ofDays(1));
            }
          });
    }
  }

  @CaughtBy("aDisconnectedHolderNoticesBeforeAnotherHasTheLock")
  static final class ExpiresLeasesEarly extends KitOnSharedStore {
    ExpiresLeasesEarly() {
      super(() ->
          new CorrectStore() {
            @Override
            public Optional<LockLease> take(String name, String owner, Duration length) {
              return super.take(name, owner, length.dividedBy(4));
            }

            @Override
            public boolean renew(LockLease lease, Duration length) {
              return super.renew(lease, length.dividedBy(4));
            }
          });
    }
  }

  /** A store that keeps different names as the same one. */
  private static final class NameMergingStore extends CorrectStore {
    private final Function<String, String> toStoredName;

    NameMergingStore(Function<String, String> toStoredName) {
      this.toStoredName = toStoredName;
    }

    private LockLease withStoredName(LockLease lease) {
      return new LockLease(toStoredName.apply(lease.name()), lease.owner(), lease.token());
    }

    @Override
    public Optional<LockLease> take(String name, String owner, Duration length) {
      return super.take(toStoredName.apply(name), owner, length)
          .map(lease -> new LockLease(name, owner, lease.token()));
    }

    @Override
    public boolean renew(LockLease lease, Duration length) {
      return super.renew(withStoredName(lease), length);
    }

    @Override
    public void giveBack(LockLease lease) {
      super.giveBack(withStoredName(lease));
    }
  }

  @CaughtBy("similarNamesAreDifferentLocks")
  static final class IgnoresCase extends KitOnSharedStore {
    IgnoresCase() {
      super(() -> new NameMergingStore(name -> name.toLowerCase(Locale.ROOT)));
    }
  }

  @CaughtBy("similarNamesAreDifferentLocks")
  static final class TruncatesLongNames extends KitOnSharedStore {
    TruncatesLongNames() {
      super(() -> new NameMergingStore(name -> name.substring(0, Math.min(255, name.length()))));
    }
  }
}
