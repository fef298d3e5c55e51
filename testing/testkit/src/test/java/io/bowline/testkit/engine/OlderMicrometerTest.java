// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.testkit.engine.child.ReducedClasspathRunner;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class OlderMicrometerTest {
  static final class Connects implements UnaryOperator<String> {
    @Override
    public String apply(String address) {
      return assertThrows(IllegalStateException.class, () -> Bowline.connect(address)).toString();
    }
  }

  @Test
  void theConnectNamesTheJarAndTheVersionThatIsNeeded() throws Exception {
    String error =
        ReducedClasspathRunner.run("micrometer-observation", Connects.class, "memory://old");

    assertTrue(error.matches(".*micrometer-core-1.*jar.*1\\.15 or later"), error);
  }
}
