// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Settings that the JDK has loaded from a file with a byte order mark. */
final class ByteOrderMarkTest {
  @Test
  void theFirstPropertyKeepsItsName() throws IOException {
    for (String comment : List.of("", "# of the provider\n", "\n")) {
      String file = "\ufeff" + comment + "security.protocol=SSL\n";
      for (Charset readAs : List.of(UTF_8, ISO_8859_1)) {
        Properties loaded = new Properties();
        loaded.load(new StringReader(new String(file.getBytes(UTF_8), readAs)));
        Map<String, String> given = new HashMap<>();
        loaded.stringPropertyNames().forEach(name -> given.put(name, loaded.getProperty(name)));
        TransportConfig config = TransportConfig.of(BrokerAddress.parse("memory://any"));
        assertEquals(Map.of("security.protocol", "SSL"), config.properties(given).properties());
      }
    }
  }
}
