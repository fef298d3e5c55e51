// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.invoke.MethodType;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ConsumerSettingsTest {
  static Stream<Class<?>> records() {
    return Stream.of(ConsumerSettings.class.getNestMembers()).filter(Class::isRecord);
  }

  /** A primitive counts as its wrapper, since the compiler converts between them. */
  @ParameterizedTest
  @MethodSource("records")
  void noTwoArgumentsHaveOneType(Class<?> settings) {
    List<String> types =
        Stream.of(settings.getRecordComponents())
            .map(one -> MethodType.methodType(one.getType()).wrap().returnType().getName())
            .toList();
    assertEquals(types.stream().distinct().toList(), types);
  }
}
