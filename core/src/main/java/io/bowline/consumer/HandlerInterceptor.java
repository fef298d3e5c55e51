// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.message.Received;
import java.util.List;

/**
 * Code that runs around every call of a consumer's handler, on the handler's thread: to set a
 * logging or security context, to measure, or to translate exceptions. Register it with {@link
 * ConsumerBuilder#intercept}, or as a bean in Spring Boot. Several threads call it at once.
 *
 * <pre>{@code
 * builder.intercept(call -> {
 *   Tenant.set(call.messages().getFirst().headers().get("tenant"));
 *   try {
 *     call.proceed();
 *   } finally {
 *     Tenant.clear();
 *   }
 * });
 * }</pre>
 */
@FunctionalInterface
public interface HandlerInterceptor {
  /**
   * Runs for each attempt, and must either call {@link Invocation#proceed} once or throw. An
   * interceptor cannot acknowledge a message: the attempt fails if it returns without proceeding,
   * or after it has caught a failure of the handler.
   *
   * @throws Exception which is treated as if the handler had thrown it. If it only wraps the
   *     handler's {@link Postponed} or {@link OutOfTurn}, that one counts
   */
  void intercept(Invocation call) throws Exception;

  /** One call of the handler. It is valid only on the intercepting thread, during the call. */
  interface Invocation {
    /** The consumer's group. */
    String group();

    /** The message, or the messages of a batch; unmodifiable and never empty. */
    List<Received> messages();

    /**
     * Runs the later interceptors and the handler. With an {@link AsyncHandler} it returns as soon
     * as the handler has returned its stage, and does not see the result of that stage.
     *
     * @throws IllegalStateException if it is called twice, too late or by another thread
     * @throws Exception what they throw
     */
    void proceed() throws Exception;
  }

  /**
   * An interceptor that fills SLF4J's mapped diagnostic context (MDC) during each call, and then
   * restores it. It sets {@code topic}, {@code group}, {@code lane}, {@code messageId} and {@code
   * attempt}; for a batch, those of its first message. It leaves out the key, which may be personal
   * data. Values are escaped, and cut after 200 characters.
   *
   * @param headers the names of headers that are set too, each under its own name; for a batch,
   *     only if all its messages have the same value
   */
  static HandlerInterceptor mdc(String... headers) {
    return new MdcInterceptor(List.of(headers));
  }
}
