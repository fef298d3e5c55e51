// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer;

import io.bowline.engine.LogSafeText;
import io.bowline.message.Received;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** The interceptor of {@link HandlerInterceptor#mdc}. */
record MdcInterceptor(List<String> headers) implements HandlerInterceptor {
  private static final int MAX_VALUE_CHARS = 200;

  @Override
  public void intercept(Invocation call) throws Exception {
    Received message = call.messages().getFirst();
    Map<String, String> before = MDC.getCopyOfContextMap();
    try {
      headers.forEach(name -> putInMdc(name, commonHeaderValue(call.messages(), name)));
      putInMdc("topic", message.topic());
      putInMdc("group", call.group());
      putInMdc("lane", Integer.toString(message.origin().lane()));
      putInMdc("messageId", message.id());
      putInMdc("attempt", Integer.toString(message.attempt()));
      call.proceed();
    } finally {
      if (before == null) {
        MDC.clear();
      } else {
        MDC.setContextMap(before);
      }
    }
  }

  private static @Nullable String commonHeaderValue(List<Received> messages, String header) {
    String first = messages.getFirst().headers().get(header);
    return messages.stream().allMatch(one -> Objects.equals(first, one.headers().get(header)))
        ? first
        : null;
  }

  private static void putInMdc(String name, @Nullable String value) {
    if (value != null) {
      MDC.put(name, LogSafeText.truncateAndEscape(value, MAX_VALUE_CHARS));
    }
  }
}
