// SPDX-License-Identifier: Apache-2.0
package io.bowline.codec.jackson;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.engine.child.ReducedClasspathRunner;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class OlderAnnotationsTest {
  static final class CreatesTwoCodecs implements UnaryOperator<String> {
    @Override
    public String apply(String unused) {
      assertThrows(IllegalStateException.class, () -> JacksonCodec.of(String.class));
      return assertThrows(IllegalStateException.class, JacksonCodec::mapper).toString();
    }
  }

  @Test
  void eachErrorNamesTheJarAndTheVersionThatIsNeeded() throws Exception {
    String error =
        ReducedClasspathRunner.runWithoutClass(
            "com.fasterxml.jackson.annotation.JsonSerializeAs", CreatesTwoCodecs.class);

    assertTrue(
        error.matches(".*jackson-annotations 2\\.2\\d or later.* jackson-annotations-2.*jar.*"),
        error);
  }
}
