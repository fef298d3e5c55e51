// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine.store;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One database transaction with the application's code in it: why it must not commit, and what
 * waits for its commit. Whoever commits the transaction creates this object, passes on savepoints,
 * and calls {@link #prepareCommit} and {@link #end}. A connection that the caller commits itself
 * has none. For the thread of the transaction.
 */
public final class UnitOfWork {
  private static final ScopedValue<Frame> INNERMOST = ScopedValue.newInstance();

  /** A framework's transactions begin and end in callbacks, so they cannot be a scope. */
  private static volatile Supplier<@Nullable UnitOfWork> ofFramework = () -> null;

  private final Map<Object, State> statesBySavepoint = new HashMap<>(0);
  private final Map<Class<?>, Object> attachments = new HashMap<>(0);
  private final Supplier<Optional<UnitOfWork>> replacement;
  private Supplier<Optional<Duration>> timeLeft = Optional::empty;
  private @Nullable Exception refusal;
  private @Nullable Exception lastingRefusal;
  private @Nullable StagedWork staged;

  /** Work that is done just before the commit, unless a rollback drops it. */
  public interface StagedWork {
    /** How many items wait. */
    int size();

    /** Drops the items behind the first ones. */
    void truncate(int size);

    void moveTo(UnitOfWork enclosing);

    /**
     * Does what waits, within the transaction's time, if it has a limit. An exception ends the
     * commit.
     */
    void complete(Optional<Duration> timeLeft) throws Exception;

    void onTransactionEnded(boolean isCommitted);
  }

  /** What a rollback to a savepoint restores. */
  private record State(@Nullable Exception refusal, int stagedItems) {
    static final State INITIAL = new State(null, 0);
  }

  /**
   * A call of the application's code.
   *
   * @param resource what a store needs to join the transaction, such as its connection
   * @param ofFramework the framework's transaction at the start of the call
   */
  private record Frame(
      UnitOfWork unit,
      Object resource,
      @Nullable UnitOfWork ofFramework,
      @Nullable Frame enclosing) {}

  public UnitOfWork() {
    this(Optional::empty);
  }

  /**
   * Creates one that a manager can suspend unseen.
   *
   * @param replacement finds the transaction that the thread is in, if that manager has one
   */
  public UnitOfWork(Supplier<Optional<UnitOfWork>> replacement) {
    this.replacement = replacement;
  }

  /** Sets what finds the calling thread's open and writable transaction of a framework. */
  public static void setFrameworkLookup(Supplier<@Nullable UnitOfWork> lookup) {
    ofFramework = lookup;
  }

  private static @Nullable Frame innermostFrame() {
    return INNERMOST.isBound() ? INNERMOST.get() : null;
  }

  /** The innermost transaction in which the calling thread can write. */
  public static Optional<UnitOfWork> current() {
    Frame frame = innermostFrame();
    UnitOfWork framework = ofFramework.get();
    return frame == null || (framework != null && !framework.equals(frame.ofFramework))
        ? Optional.ofNullable(framework)
        : Optional.of(frame.unit.replacement.get().orElse(frame.unit));
  }

  /** The innermost transaction whose {@link #run} was given a matching resource. */
  public static Optional<UnitOfWork> findByResource(Predicate<Object> matches) {
    return findFrame(matches).map(Frame::unit);
  }

  /** The innermost resource of this type. */
  public static <T> Optional<T> findResource(Class<T> type) {
    return findFrame(type::isInstance).map(frame -> type.cast(frame.resource));
  }

  private static Optional<Frame> findFrame(Predicate<Object> matches) {
    Frame frame = innermostFrame();
    while (frame != null && !matches.test(frame.resource)) {
      frame = frame.enclosing;
    }
    return Optional.ofNullable(frame);
  }

  /** How many calls of {@link #run} enclose the caller. */
  public static int depth() {
    int depth = 0;
    for (Frame frame = innermostFrame(); frame != null; frame = frame.enclosing) {
      depth++;
    }
    return depth;
  }

  /** Runs the application's code in this transaction. That excludes the commit. */
  public <T extends @Nullable Object, E extends Exception> T run(
      Object resource, TransactionScope.Work<T, E> code) throws E {
    Frame frame = new Frame(this, resource, ofFramework.get(), innermostFrame());
    return ScopedValue.where(INNERMOST, frame).call(code::run);
  }

  /** What a part of Bowline keeps for this transaction, which the first call creates. */
  public synchronized <T> T findOrAttach(Class<T> type, Supplier<T> factory) {
    T attached = type.cast(attachments.computeIfAbsent(type, _ -> factory.get()));
    if (attached instanceof StagedWork work) {
      staged = work;
    }
    return attached;
  }

  public synchronized <T> Optional<T> findAttachment(Class<T> type) {
    return Optional.ofNullable(type.cast(attachments.get(type)));
  }

  /** Sets what finds the time until the transaction times out, if it has a timeout. */
  public void setTimeLimit(Supplier<Optional<Duration>> findTimeLeft) {
    timeLeft = findTimeLeft;
  }

  /**
   * Has the commit fail, since the caller may catch this exception and go on. The first cause
   * counts, until a rollback to an earlier savepoint.
   */
  public synchronized void forbidCommit(Exception cause) {
    if (refusal == null) {
      refusal = cause;
    }
  }

  /** Has the commit fail for damage that no savepoint undoes. That comes before other causes. */
  public synchronized void forbidCommitForGood(Exception cause) {
    if (lastingRefusal == null) {
      lastingRefusal = cause;
    }
  }

  public synchronized Optional<Exception> findRefusal() {
    return Optional.ofNullable(lastingRefusal == null ? refusal : lastingRefusal);
  }

  public synchronized boolean hasStagedWork() {
    return staged != null && staged.size() > 0;
  }

  public synchronized void recordSavepoint(Object savepoint) {
    State state = new State(refusal, staged == null ? 0 : staged.size());
    if (state.equals(State.INITIAL) && !(savepoint instanceof String)) {
      statesBySavepoint.remove(savepoint);
    } else {
      statesBySavepoint.put(savepoint, state);
    }
  }

  /** A savepoint that was not recorded is older than this object. */
  public synchronized void rollBackTo(Object savepoint) {
    State state = statesBySavepoint.getOrDefault(savepoint, State.INITIAL);
    refusal = state.refusal;
    if (staged != null) {
      staged.truncate(state.stagedItems);
    }
  }

  /** A name may come from SQL that was not seen, so an unknown one undoes nothing. */
  public synchronized void rollBackToNamed(String savepoint) {
    if (statesBySavepoint.containsKey(savepoint)) {
      rollBackTo(savepoint);
    } else if (hasStagedWork()) {
      forbidCommit(
          new IllegalStateException(
              "A transaction with direct sends was rolled back to a savepoint that Bowline has not"
                  + " seen, so it is unknown which of them remain. Set each savepoint by"
                  + " Connection.setSavepoint, or by a statement of its own"));
    }
  }

  /** Takes over from a transaction whose commit has turned out to be left to this one. */
  public void adopt(UnitOfWork joined) {
    joined.findRefusal().ifPresent(this::forbidCommit);
    if (joined.staged != null) {
      joined.staged.moveTo(this);
    }
  }

  /**
   * Throws the cause that forbids the commit, or else completes the staged work. Call it after
   * every other check, and before the rows of an outbox are numbered. It may be called again.
   */
  public void prepareCommit() throws Exception {
    Exception cause = findRefusal().orElse(null);
    if (cause != null) {
      throw cause;
    }
    if (staged != null) {
      staged.complete(timeLeft.get());
    }
  }

  /** Reports the end. The object can then serve the next transaction of its connection. */
  public void end(boolean isCommitted) {
    synchronized (this) {
      refusal = null;
      lastingRefusal = null;
      statesBySavepoint.clear();
    }
    if (staged != null) {
      staged.onTransactionEnded(isCommitted);
    }
  }
}
