// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class TestCertificateCacheTest {
  @Test
  void aCheckoutKeepsItsCertificatesUntilTheyAreOld(@TempDir Path target) throws Exception {
    String first = passwordOfACopy(target);
    assertEquals(first, passwordOfACopy(target));
    Path kept = target.resolve("test-certificates-1").resolve(TestCertificateCache.PASSWORD_FILE);
    Files.setLastModifiedTime(kept, FileTime.from(Instant.now().minus(Duration.ofDays(8))));
    assertNotEquals(first, passwordOfACopy(target));
  }

  private static String passwordOfACopy(Path target) throws Exception {
    Path copy = Files.createTempDirectory(target, "copy");
    TestCertificateCache.copyFromCache(target, copy);
    return Files.readString(copy.resolve(TestCertificateCache.PASSWORD_FILE));
  }
}
