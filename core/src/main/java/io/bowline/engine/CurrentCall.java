// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets an inbox, outbox or producer reach the consumer whose handler is running on this thread,
 * whatever code of the user lies between them. Outside a handler its methods do nothing.
 */
public final class CurrentCall {
  private static final ThreadLocal<@Nullable Checks> CURRENT = new ThreadLocal<>();

  /**
   * What a consumer implements to answer the static methods of {@code CurrentCall} that have the
   * same names.
   */
  public interface Checks {
    void announceHandler(DeduplicatingHandler handler, Object owner);

    void markSkipped();

    @Nullable Class<?> fatalClassOf(Throwable failure);

    @Nullable String idHeader();

    boolean wouldSkip(String topic, String id, Map<String, String> headers, @Nullable String tag);

    boolean readsFrom(String address);
  }

  private CurrentCall() {}

  /** Marks the start of a handler call on this thread, or its end if the argument is null. */
  public static void set(@Nullable Checks checks) {
    CURRENT.set(checks);
  }

  /**
   * A handler that skips processed messages is about to run.
   *
   * @param owner its inbox or version guard, which is checked once for each consumer
   * @throws RuntimeException if it must not run for this consumer
   */
  public static void announceHandler(DeduplicatingHandler handler, Object owner) {
    Checks checks = CURRENT.get();
    if (checks != null) {
      checks.announceHandler(handler, owner);
    }
  }

  /** No message has reached the user's handler, so a success says nothing about an outage. */
  public static void markSkipped() {
    Checks checks = CURRENT.get();
    if (checks != null) {
      checks.markSkipped();
    }
  }

  /**
   * The header by which the consumer recognises duplicates; null for none, and outside a handler.
   */
  public static @Nullable String idHeader() {
    Checks checks = CURRENT.get();
    return checks == null ? null : checks.idHeader();
  }

  /**
   * Whether the consumer would skip such a message as a duplicate of one that it is handling.
   *
   * @param id empty if the message gets a new one
   */
  public static boolean wouldSkip(
      String topic, String id, Map<String, String> headers, @Nullable String tag) {
    Checks checks = CURRENT.get();
    return checks != null && checks.wouldSkip(topic, id, headers, tag);
  }

  /** Whether the consumer is connected to the broker at this address. */
  public static boolean readsFrom(String address) {
    Checks checks = CURRENT.get();
    return checks != null && checks.readsFrom(address);
  }

  /** The class by which the consumer's settings make a failure fatal; null if none does. */
  public static @Nullable Class<?> fatalClassOf(Throwable failure) {
    Checks checks = CURRENT.get();
    return checks == null ? null : checks.fatalClassOf(failure);
  }
}
