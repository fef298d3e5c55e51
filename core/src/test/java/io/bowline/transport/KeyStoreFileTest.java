// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files of certificates as editors save them, and files that were named by mistake. */
final class KeyStoreFileTest {
  private static final String BYTE_ORDER_MARK = "\ufeff";

  /** A self-signed certificate, which is only parsed. */
  private static final String CERTIFICATE =
      """
      -----BEGIN CERTIFICATE-----
      MIIBdjCCARugAwIBAgIUfKoxNyA5CSN4lrSJcmT3pkdtcl0wCgYIKoZIzj0EAwIw
      DzENMAsGA1UEAwwEdGVzdDAgFw0yNzAxMDQwOTUwMDFaGA8yMTI2MTIxMTA5NTAw
      MVowDzENMAsGA1UEAwwEdGVzdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABL4E
      fcYkbKmEssPrZ0tL9BHq8buvXzvQD0TF9aTrUUix6/OptWXZa0JJIbpl9IpPiOXz
      mL+qqjqpPpIQg5NY2vmjUzBRMB0GA1UdDgQWBBQ8gq3hani7uPjGs0mnd6vGRGXM
      IjAfBgNVHSMEGDAWgBQ8gq3hani7uPjGs0mnd6vGRGXMIjAPBgNVHRMBAf8EBTAD
      AQH/MAoGCCqGSM49BAMCA0kAMEYCIQCI7CJyBfhLF6fdYkV9pbuU0x8Af8Ycv2N7
      Wun9hEbUFQIhALFTvYFDRPzxq/mTp6FVvFWb+6Ks+neaNf5Ss6U0ZBqY
      -----END CERTIFICATE-----
      """;

  private final Path file;

  KeyStoreFileTest(@TempDir Path folder) {
    file = folder.resolve("store");
  }

  private KeyStoreFile store(String type) {
    return new KeyStoreFile("ssl.trust.store", file.toString(), type, "");
  }

  private void assertRefused(String type, String cause) {
    TransportException refused = assertThrows(TransportException.class, store(type)::read);
    assertEquals(Verdict.REFUSED, refused.verdict());
    assertEquals("Cannot read " + store(type) + ": " + cause, refused.getMessage());
  }

  @Test
  void eachPartOfAPemFileMayBeginWithAByteOrderMark() throws Exception {
    String saved = BYTE_ORDER_MARK + CERTIFICATE.replace("\n", "\r\n");
    Files.writeString(file, saved + saved, UTF_8);
    assertEquals(2, store("PEM").read().size());
  }

  @ParameterizedTest
  @CsvSource({"UTF-16LE", "UTF-16BE"})
  void aPemFileInUtf16IsReadByItsByteOrderMark(Charset encoding) throws Exception {
    Files.writeString(file, BYTE_ORDER_MARK + CERTIFICATE, encoding);
    assertEquals(1, store("PEM").read().size());
    assertRefused("PKCS12", "it is text in UTF-16. Save it as UTF-8");
  }

  @ParameterizedTest
  @CsvSource({"UTF-16LE", "UTF-16BE", "windows-1252"})
  void aPemFileInAnotherEncodingIsRefused(Charset encoding) throws IOException {
    Files.writeString(file, "# Zürich\n" + CERTIFICATE, encoding);
    assertRefused("PEM", "it is not a text in UTF-8. Save it as UTF-8, or check the type");
  }

  @Test
  void aFileIsReadUpTo16MiB() throws Exception {
    String comment = "#".repeat((16 << 20) - CERTIFICATE.length() - 1) + "\n";
    Files.writeString(file, comment + CERTIFICATE);
    assertEquals(1, store("PEM").read().size());
    try (RandomAccessFile longer = new RandomAccessFile(file.toFile(), "rw")) {
      longer.setLength((16 << 20) + 1);
    }
    assertRefused("PKCS12", "it is larger than 16 MiB. Name a file of keys or certificates");
  }
}
