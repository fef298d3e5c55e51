// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.kafka.engine.TlsFiles;
import io.bowline.kafka.engine.connect.KafkaClientSettings;
import io.bowline.testkit.Patience;
import io.bowline.testkit.tls.TestCertificates;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Transports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stores that a client would use for its next connection. */
final class TlsFilesTest {
  private static final TestCertificates CERTIFICATES = TestCertificates.get();

  private final Path mounted;
  private final TransportConfig config;

  TlsFilesTest(@TempDir Path folder) throws IOException {
    mounted = Files.copy(CERTIFICATES.expired().keyStore(), folder.resolve("key.p12"));
    Map<String, String> properties = new HashMap<>(SecuredKafka.withCertificate());
    properties.put("ssl.keystore.location", mounted.toString());
    config = Patience.config("kafka://localhost?security.protocol=SSL").properties(properties);
  }

  private static SslEngineFactory client(KafkaClientSettings settings) {
    Map<String, Object> all = settings.forAdmin();
    all.putAll(new AdminClientConfig(all).values());
    SslEngineFactory engines = new TlsFiles.Engines();
    engines.configure(all);
    return engines;
  }

  private static Certificate identity(SslEngineFactory client) throws KeyStoreException {
    KeyStore store = client.keystore();
    return store.getCertificate(store.aliases().nextElement());
  }

  private void renew() throws IOException {
    Files.write(mounted, Files.readAllBytes(CERTIFICATES.client().keyStore()));
  }

  @Test
  void aRenewedKeyIsUsedAlthoughItsFileLooksUnmodified() throws Exception {
    SslEngineFactory client = client(KafkaClientSettings.of(config));
    Certificate before = identity(client);
    var modified = Files.getLastModifiedTime(mounted);
    renew();
    Files.setLastModifiedTime(mounted, modified);
    assertNotEquals(before, identity(client));
  }

  @Test
  void unchangedFilesAreLoadedOnceForAllClients() {
    KafkaClientSettings settings = KafkaClientSettings.of(config);
    assertSame(client(settings).keystore(), client(settings).keystore());
  }

  @Test
  void aHalfWrittenOrMissingFileLeavesOldAndNewClientsWorking() throws Exception {
    KafkaClientSettings settings = KafkaClientSettings.of(config);
    SslEngineFactory client = client(settings);
    Certificate before = identity(client);
    Files.write(mounted, Arrays.copyOf(Files.readAllBytes(mounted), 100));
    assertEquals(before, identity(client));
    Files.delete(mounted);
    assertEquals(before, identity(client(settings)));
    renew();
    assertNotEquals(before, identity(client));
  }

  @Test
  void aFileThatIsMissingAtTheStartIsAnError() throws IOException {
    Files.delete(mounted);
    assertThrows(KafkaException.class, () -> client(KafkaClientSettings.of(config)));
  }

  private void assertConnectIsRefused(String cause) throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "kafka://127.0.0.1:" + silent.getLocalPort() + "?security.protocol=SSL";
      TransportConfig opened =
          Patience.config(address)
              .properties(config.properties())
              .connectTimeout(Duration.ofSeconds(5));
      Exception refused = assertThrows(TransportException.class, () -> Transports.open(opened));
      assertTrue(refused.toString().contains(mounted + ": it is " + cause), refused::toString);
    }
  }

  private void enlargeBeyondTheLimit() throws IOException {
    Files.write(mounted, Arrays.copyOf(Files.readAllBytes(mounted), (16 << 20) + 1));
  }

  @Test
  void aFileThatIsTooLargeIsRefusedWithItsName() throws IOException {
    enlargeBeyondTheLimit();
    assertConnectIsRefused("larger than 16 MiB");
  }

  @Test
  void aFileInUtf16IsRefusedWithItsName() throws IOException {
    Files.writeString(mounted, Files.readString(CERTIFICATES.authority()), UTF_16);
    assertConnectIsRefused("text in UTF-16");
  }

  @Test
  void aRenewedFileThatIsTooLargeIsNotLoaded() throws Exception {
    SslEngineFactory client = client(KafkaClientSettings.of(config));
    Certificate before = identity(client);
    renew();
    enlargeBeyondTheLimit();
    assertEquals(before, identity(client));
  }

  @Test
  void theFactoryOfTheUserIsKept() {
    String name = "ssl.engine.factory.class";
    assertEquals(
        "Own", KafkaClientSettings.of(config.properties(Map.of(name, "Own"))).forAdmin().get(name));
  }
}
