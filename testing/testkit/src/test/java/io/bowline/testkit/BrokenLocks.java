// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.testkit.BrokenKit.CaughtBy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** Locks with one defect each, whatever store they are kept in. */
final class BrokenLocks {
  private BrokenLocks() {}

  /** Runs the kit on correct locks, which a subclass wraps to add its defect. */
  abstract static class KitOnWrappedLock extends BrokenLockStores.KitOnSharedStore {
    KitOnWrappedLock() {
      super(BrokenLockStores.CorrectStore::new);
    }

    abstract KeyLock addDefect(KeyLock correct);

    @Override
    protected Opened open(String realm, Duration lease) {
      Opened correct = super.open(realm, lease);
      return new Opened(addDefect(correct.locks()), correct.sever());
    }
  }

  /** Forwards each call. A broken lock overrides some of its methods. */
  private static class ForwardingKeyLock implements KeyLock {
    final KeyLock delegate;
    final UnaryOperator<HeldLock> wrapHeldLock;

    ForwardingKeyLock(KeyLock delegate, UnaryOperator<HeldLock> wrapHeldLock) {
      this.delegate = delegate;
      this.wrapHeldLock = wrapHeldLock;
    }

    @Override
    public Optional<HeldLock> take(String name, Duration maxWait) throws InterruptedException {
      return delegate.take(name, maxWait).map(wrapHeldLock);
    }

    @Override
    public void close() {
      delegate.close();
    }
  }

  /** Forwards each call to a lock that is held. */
  private static class ForwardingHeldLock implements HeldLock {
    final HeldLock delegate;

    ForwardingHeldLock(HeldLock delegate) {
      this.delegate = delegate;
    }

    @Override
    public String name() {
      return delegate.name();
    }

    @Override
    public long token() {
      return delegate.token();
    }

    @Override
    public boolean isHeld() {
      return delegate.isHeld();
    }

    @Override
    public void onLost(Runnable listener) {
      delegate.onLost(listener);
    }

    @Override
    public void close() {
      delegate.close();
    }
  }

  @CaughtBy("aDisconnectedHolderNoticesBeforeAnotherHasTheLock")
  static final class ReportsNoLoss extends KitOnWrappedLock {
    @Override
    KeyLock addDefect(KeyLock correct) {
      return new ForwardingKeyLock(
          correct,
          held ->
              new ForwardingHeldLock(held) {
                @Override
                public void onLost(Runnable listener) {}
              });
    }
  }

  @CaughtBy("closingALockTwiceDoesNotFreeTheNextHolders")
  static final class FreesTheLockOfAnyHolder extends KeyLockConformance {
    private final Map<String, Boolean> heldNames = new ConcurrentHashMap<>();

    /** Does not know who holds its name, so a second close frees the next holder's lock. */
    private final class OwnerlessLock implements HeldLock {
      private final String name;

      OwnerlessLock(String name) {
        this.name = name;
      }

      @Override
      public String name() {
        return name;
      }

      @Override
      public long token() {
        return System.nanoTime();
      }

      @Override
      public boolean isHeld() {
        return heldNames.containsKey(name);
      }

      @Override
      public void onLost(Runnable listener) {}

      @Override
      public void close() {
        heldNames.remove(name);
      }
    }

    @Override
    protected Opened open(String realm, Duration lease) {
      KeyLock locks =
          new KeyLock() {
            @Override
            public Optional<HeldLock> take(String name, Duration maxWait) {
              return heldNames.putIfAbsent(name, true) == null
                  ? Optional.of(new OwnerlessLock(name))
                  : Optional.empty();
            }

            @Override
            public void close() {}
          };
      return new Opened(locks, heldNames::clear);
    }

    @Override
    protected Duration patience() {
      return Duration.ofSeconds(15);
    }
  }

  @CaughtBy("closingTheLocksGivesAllBackAndIsNoLoss")
  static final class ReleasesNothingOnClose extends KitOnWrappedLock {
    @Override
    KeyLock addDefect(KeyLock correct) {
      return new ForwardingKeyLock(correct, held -> held) {
        @Override
        public void close() {}
      };
    }
  }

  @CaughtBy("anInterruptedWaiterHoldsNoLock")
  static final class IgnoresInterrupts extends KitOnWrappedLock {
    @Override
    KeyLock addDefect(KeyLock correct) {
      return new ForwardingKeyLock(correct, held -> held) {
        @Override
        public Optional<HeldLock> take(String name, Duration maxWait) throws InterruptedException {
          Thread.interrupted();
          return super.take(name, maxWait);
        }
      };
    }
  }
}
