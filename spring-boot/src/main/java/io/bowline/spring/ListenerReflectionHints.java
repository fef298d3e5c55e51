// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import io.bowline.message.Received;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.util.Arrays;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.annotation.ReflectiveProcessor;

/**
 * Registers a listener method and the types of its parameters for Spring's ahead-of-time
 * processing. That is not all that a native image would need.
 */
final class ListenerReflectionHints implements ReflectiveProcessor {
  @Override
  public void registerReflectionHints(ReflectionHints hints, AnnotatedElement element) {
    if (element instanceof Method method) {
      hints.registerMethod(method, ExecutableMode.INVOKE);
      Type[] values =
          Arrays.stream(method.getGenericParameterTypes())
              .filter(type -> type != Received.class && type != Connection.class)
              .toArray(Type[]::new);
      new BindingReflectionHintsRegistrar().registerReflectionHints(hints, values);
    }
  }
}
