// SPDX-License-Identifier: Apache-2.0
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.pitest.classpath.CodeSource;
import org.pitest.coverage.CoverageDatabase;
import org.pitest.coverage.TestInfo;
import org.pitest.mutationtest.build.DefaultTestPrioritiserFactory;
import org.pitest.mutationtest.build.TestPrioritiser;
import org.pitest.mutationtest.build.TestPrioritiserFactory;

/**
 * A plugin of PIT for {@code scripts/mutants}, which limits the time that tests spend on one
 * mutant. Hundreds of tests reach the main path of an engine, and each survivor would run them all.
 */
public final class QuickTests implements TestPrioritiserFactory {
  private static final long MILLIS = 1000 * Long.getLong("bowline.mutant.seconds");

  /** PIT launches JUnit anew for each test, which the time of the test does not include. */
  private static final long LAUNCH_MILLIS = 15;

  @Override
  public TestPrioritiser makeTestPrioritiser(
      Properties settings, CodeSource code, CoverageDatabase coverage) {
    TestPrioritiser quickestFirst =
        new DefaultTestPrioritiserFactory().makeTestPrioritiser(settings, code, coverage);
    return mutant -> {
      List<TestInfo> chosen = new ArrayList<>();
      long millis = 0;
      for (TestInfo test : quickestFirst.assignTests(mutant)) {
        // A test that needs much of its limit could exceed it by chance, and kill any mutant.
        if (millis < MILLIS && test.getTime() < MILLIS / 3) {
          chosen.add(test);
          millis += LAUNCH_MILLIS + test.getTime();
        }
      }
      return chosen;
    };
  }

  @Override
  public String description() {
    return "The quickest tests of each mutant";
  }
}
