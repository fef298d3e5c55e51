// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine;

import io.bowline.engine.CauseChain;
import io.bowline.engine.KeyStoreContents;
import io.bowline.engine.ThrottledLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.security.auth.SslEngineFactory;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The key store and trust store that all clients of a transport share. Kafka's clients read them
 * once; this reads them again for each new connection. It compares their contents, since a mounted
 * secret may be replaced without a newer modification time. Thread-safe.
 */
public final class TlsFiles {
  private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

  /** The client setting that passes this object to the {@link Engines}. */
  private static final String TLS_FILES_SETTING = "bowline.tls.files";

  private static final List<String> STORE_LOCATION_SETTINGS =
      List.of(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, SslConfigs.SSL_TRUSTSTORE_LOCATION_CONFIG);

  /** The settings and the contents of the store files from which a TLS context is built. */
  private record TlsContextInputs(Map<String, Object> settings, List<ByteBuffer> contents) {}

  private final ThrottledLog throttledLog = new ThrottledLog(LOG);

  /**
   * The TLS settings of the newest client, which may have a newer password from a config provider.
   */
  private Map<String, Object> settings = Map.of();

  private @Nullable TlsContextInputs loadedFrom;
  private @Nullable SslEngineFactory loadedFactory;

  private TlsFiles() {}

  /**
   * Returns the client settings that enable reloading. Empty if the user configured no store files,
   * or an SSL engine factory of their own.
   */
  public static Map<String, Object> reloadingSettings(Map<String, String> userProperties) {
    String factory = SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG;
    return userProperties.containsKey(factory)
            || STORE_LOCATION_SETTINGS.stream().noneMatch(userProperties::containsKey)
        ? Map.of()
        : Map.of(factory, Engines.class, TLS_FILES_SETTING, new TlsFiles());
  }

  private synchronized void configure(Map<String, ?> clientSettings) {
    settings = new HashMap<>();
    for (String name : clientSettings.keySet()) {
      if (name.startsWith("ssl.") || name.startsWith("security.")) {
        settings.put(name, clientSettings.get(name));
      }
    }
    var _ = reloadIfChanged();
  }

  /**
   * Returns the factory for the files' current contents. Throws only if the files were never
   * usable, since a later read may see a half-written file.
   */
  private synchronized SslEngineFactory reloadIfChanged() {
    List<byte[]> contents = storePaths().stream().map(TlsFiles::readContent).toList();
    TlsContextInputs source =
        new TlsContextInputs(settings, contents.stream().map(ByteBuffer::wrap).toList());
    if (loadedFactory != null && source.equals(loadedFrom)) {
      return loadedFactory;
    }
    try {
      requireNoDefects(contents);
      SslEngineFactory next = new DefaultSslEngineFactory();
      next.configure(settings);
      if (loadedFactory != null) {
        LOG.info("New connections to Kafka use the renewed certificates in {}", storePaths());
      }
      loadedFactory = next;
      loadedFrom = source;
      return next;
    } catch (RuntimeException e) {
      if (loadedFactory == null) {
        throw e;
      }
      // The exception's message is not logged, since it may quote a part of a key.
      throttledLog.warn(
          "Loading the changed certificates in {} failed with {}, so new connections to Kafka use"
              + " the previous ones. Check the files and their passwords",
          storePaths(),
          CauseChain.root(e).getClass().getSimpleName());
      return loadedFactory;
    }
  }

  private void requireNoDefects(List<byte[]> contents) {
    for (int i = 0; i < contents.size(); i++) {
      Optional<String> defect = KeyStoreContents.findDefect(contents.get(i));
      if (defect.isPresent()) {
        throw new KafkaException("Cannot read " + storePaths().get(i) + ": " + defect.get());
      }
    }
  }

  private List<String> storePaths() {
    return STORE_LOCATION_SETTINGS.stream()
        .map(settings::get)
        .filter(Objects::nonNull)
        .map(String::valueOf)
        .toList();
  }

  /**
   * Reads a store file. Returns no bytes if it is unreadable, which loading the store then reports.
   */
  private static byte[] readContent(String path) {
    try {
      return KeyStoreContents.read(Path.of(path));
    } catch (IOException _) {
      return new byte[0];
    }
  }

  /**
   * The SSL engine factory that each Kafka client creates by reflection. It builds every engine
   * from the current key store and trust store.
   */
  public static final class Engines implements SslEngineFactory {
    private @Nullable TlsFiles files;

    @Override
    public void configure(Map<String, ?> settings) {
      files = (TlsFiles) Objects.requireNonNull(settings.get(TLS_FILES_SETTING));
      files.configure(settings);
    }

    private SslEngineFactory currentFactory() {
      return Objects.requireNonNull(files).reloadIfChanged();
    }

    @Override
    public SSLEngine createClientSslEngine(String host, int port, String identification) {
      return currentFactory().createClientSslEngine(host, port, identification);
    }

    @Override
    public SSLEngine createServerSslEngine(String host, int port) {
      return currentFactory().createServerSslEngine(host, port);
    }

    @Override
    public KeyStore keystore() {
      return currentFactory().keystore();
    }

    @Override
    public KeyStore truststore() {
      return currentFactory().truststore();
    }

    @Override
    public boolean shouldBeRebuilt(Map<String, Object> newSettings) {
      return false;
    }

    @Override
    public Set<String> reconfigurableConfigs() {
      return Set.of();
    }

    @Override
    public void close() {
      // Nothing is closed, since other Kafka clients still share the loaded TLS files.
    }
  }
}
