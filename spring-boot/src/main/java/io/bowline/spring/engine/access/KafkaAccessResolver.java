// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.engine.SettingTextCleaner;
import io.bowline.transport.BrokerAddress;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslOptions;
import org.springframework.context.ApplicationContext;

/**
 * Address, login and TLS for Kafka from {@code spring.kafka.*} and a service connection. What
 * {@code bowline.*} sets comes first, unless that would lose TLS.
 */
final class KafkaAccessResolver {
  private static final Logger log = LoggerFactory.getLogger(KafkaAccessResolver.class);

  private static final int DEFAULT_PORT = 9092;
  private static final String BOOTSTRAP_SERVERS = "bootstrap.servers";
  private static final String SECURITY_PROTOCOL = "security.protocol";
  private static final String JAAS_CONFIG = "sasl.jaas.config";
  private static final String SSL_BUNDLE = "ssl.bundle";
  private static final String TRUST_STORE_PREFIX = "ssl.truststore.";
  private static final String KEY_STORE_PREFIX = "ssl.key";
  private static final String SERVICE_CONNECTION_LABEL = "the service connection";

  /** The prefixes of those settings of Kafka's client that concern the connection. */
  private static final List<String> CONNECTION_SETTING_PREFIXES =
      List.of(
          BOOTSTRAP_SERVERS, "security.", "ssl.", "sasl.", "client.dns.lookup", "config.providers");

  private static final Map<String, String> KAFKA_SETTINGS_BY_BOOT_PROPERTY =
      Map.ofEntries(
          Map.entry(SECURITY_PROTOCOL, SECURITY_PROTOCOL),
          Map.entry(SSL_BUNDLE, SSL_BUNDLE),
          Map.entry("ssl.protocol", "ssl.protocol"),
          Map.entry("ssl.key-password", "ssl.key.password"),
          Map.entry("ssl.key-store-certificate-chain", "ssl.keystore.certificate.chain"),
          Map.entry("ssl.key-store-key", "ssl.keystore.key"),
          Map.entry("ssl.key-store-location", "ssl.keystore.location"),
          Map.entry("ssl.key-store-password", "ssl.keystore.password"),
          Map.entry("ssl.key-store-type", "ssl.keystore.type"),
          Map.entry("ssl.trust-store-certificates", "ssl.truststore.certificates"),
          Map.entry("ssl.trust-store-location", "ssl.truststore.location"),
          Map.entry("ssl.trust-store-password", "ssl.truststore.password"),
          Map.entry("ssl.trust-store-type", "ssl.truststore.type"));

  private final ApplicationContext context;
  private final BootPropertyReader bootProperties;
  private final TemporaryTlsStoreFiles tlsStoreCopies = new TemporaryTlsStoreFiles();

  /** What Boot would give its producer and consumer, and what is set for its admin client only. */
  private final List<Map<String, ClientSetting>> settingsByClient;

  /** A value, which may be a secret, and the property that set it. */
  private record ClientSetting(String property, String value) {
    @Override
    public String toString() {
      return property;
    }
  }

  KafkaAccessResolver(ApplicationContext context) {
    this.context = context;
    this.bootProperties = new BootPropertyReader(context.getEnvironment(), "spring.kafka");
    this.settingsByClient =
        List.of(
            readClientSettings("", "producer."),
            readClientSettings("", "consumer."),
            readClientSettings("admin."));
  }

  private Map<String, ClientSetting> readClientSettings(String... propertyPrefixes) {
    Map<String, ClientSetting> found = new TreeMap<>();
    for (String level : propertyPrefixes) {
      if (level.isEmpty() && bootProperties.readFlag("jaas.enabled").orElse(false)) {
        found.put(
            JAAS_CONFIG, new ClientSetting(bootProperties.fullName("jaas"), buildJaasConfig()));
      }
      List<String> servers = bootProperties.readList(level + "bootstrap-servers");
      if (!servers.isEmpty()) {
        found.put(
            BOOTSTRAP_SERVERS,
            new ClientSetting(
                bootProperties.fullName(level + "bootstrap-servers"), String.join(",", servers)));
      }
      KAFKA_SETTINGS_BY_BOOT_PROPERTY.forEach((name, key) ->
          bootProperties
              .readText(level + name)
              .ifPresent(value ->
                  found.put(key, new ClientSetting(bootProperties.fullName(level + name), value))));
      bootProperties
          .readMap(level + "properties")
          .forEach((key, value) -> {
            if (CONNECTION_SETTING_PREFIXES.stream().anyMatch(key::startsWith)) {
              String property = bootProperties.fullName(level + "properties." + key);
              bootProperties.markUsed(property);
              found.put(key, new ClientSetting(property, value));
            }
          });
    }
    return found;
  }

  private String buildJaasConfig() {
    StringBuilder text =
        new StringBuilder(
                bootProperties
                    .readText("jaas.login-module")
                    .orElse("com.sun.security.auth.module.Krb5LoginModule"))
            .append(' ')
            .append(
                bootProperties
                    .readText("jaas.control-flag")
                    .orElse("required")
                    .toLowerCase(Locale.ROOT));
    bootProperties
        .readMap("jaas.options")
        .forEach((name, value) -> {
          bootProperties.markUsed(bootProperties.fullName("jaas.options." + name));
          String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"");
          text.append(" %s=\"%s\"".formatted(name, escaped));
        });
    return text.append(';').toString();
  }

  boolean hasBootstrapServers() {
    return settingsNamed(BOOTSTRAP_SERVERS).findAny().isPresent();
  }

  /**
   * Builds the address, login and TLS settings for the cluster that {@code spring.kafka.*} names.
   */
  BrokerAccessSettings fromBootProperties(Map<String, String> bowlineSettings) {
    String servers =
        hasBootstrapServers()
            ? requireSameForAllClients(BOOTSTRAP_SERVERS, "bowline.address").value
            : "localhost:" + DEFAULT_PORT;
    return checkTlsAndBuildAccess(
        toBrokerAddress(servers),
        mergeSettings(bowlineSettings, Optional.empty()),
        findPropertyRequiringTls());
  }

  /**
   * The cluster of {@code bowline.address}. Login and certificates of another cluster are not sent
   * to it.
   */
  BrokerAccessSettings fromBowlineAddress(BrokerAccessSettings bowlineAccess) {
    List<String> hosts = bowlineAccess.parseAddress().hosts(DEFAULT_PORT);
    boolean same =
        !hasBootstrapServers()
            || settingsNamed(BOOTSTRAP_SERVERS)
                .map(servers ->
                    BrokerAddress.parse(toBrokerAddress(servers.value)).hosts(DEFAULT_PORT))
                .anyMatch(named -> !Collections.disjoint(named, hosts));
    if (same) {
      if (bowlineAccess.parseAddress().user().isPresent()) {
        settingsByClient.forEach(client -> client.remove(JAAS_CONFIG));
      }
      return checkTlsAndBuildAccess(
          bowlineAccess.address(),
          mergeSettings(settingsWithImpliedTls(bowlineAccess), Optional.empty()),
          findPropertyRequiringTls());
    }
    Optional<String> asking = findPropertyRequiringTls();
    if (asking.isPresent() && !hasTls(bowlineAccess)) {
      throw new IllegalStateException(
          ("%s asks for TLS, and bowline.address names other servers without it. Remove"
                  + " bowline.address, or set bowline.properties.security.protocol to SSL or"
                  + " SASL_SSL. For a second cluster without TLS, declare a bean of type Bowline")
              .formatted(asking.get()));
    }
    log.info(
        "spring.kafka.* names other servers than {}, so Bowline does not use it", bowlineAccess);
    return bowlineAccess;
  }

  /**
   * Builds the address, login and TLS settings for the cluster of a Spring Boot service connection,
   * which replaces any configured address.
   */
  BrokerAccessSettings fromServiceConnection(
      ServiceConnectionFinder.KafkaDetails service,
      @Nullable BrokerAccessSettings bowlineAccess,
      Map<String, String> bowlineSettings) {
    Map<String, String> first = new HashMap<>(bowlineSettings);
    service.protocol().ifPresent(protocol -> first.putIfAbsent(SECURITY_PROTOCOL, protocol));
    Optional<String> asking = findPropertyRequiringTls();
    if (service.bundle().isPresent() || isTls(service.protocol().orElse(null))) {
      asking = Optional.of(SERVICE_CONNECTION_LABEL);
    } else if (bowlineAccess != null && bowlineAccess.hasTls()) {
      asking = Optional.of("bowline.address");
    }
    Map<String, String> all = mergeSettings(first, service.bundle());
    if (asking.isPresent()
        && !asking.get().equals(SERVICE_CONNECTION_LABEL)
        && !isTls(all.get(SECURITY_PROTOCOL))) {
      throw new IllegalStateException(
          ("%s asks for TLS, and the service connection to Kafka has none. Give it an SSL bundle,"
                  + " or override that property where the service connection is used")
              .formatted(asking.get()));
    }
    return checkTlsAndBuildAccess(toBrokerAddress(String.join(",", service.hosts())), all, asking);
  }

  static boolean hasTls(BrokerAccessSettings access) {
    return isTls(settingsWithImpliedTls(access).get(SECURITY_PROTOCOL));
  }

  /**
   * Returns the client's settings, with SASL_SSL as the default protocol if the address has a
   * login.
   */
  private static Map<String, String> settingsWithImpliedTls(BrokerAccessSettings access) {
    Map<String, String> settings = access.allProperties();
    if (access.parseAddress().user().isPresent()) {
      settings.putIfAbsent(SECURITY_PROTOCOL, "SASL_SSL");
    }
    return settings;
  }

  private BrokerAccessSettings checkTlsAndBuildAccess(
      String address, Map<String, String> settings, Optional<String> propertyRequiringTls) {
    if (propertyRequiringTls.isPresent() && !isTls(settings.get(SECURITY_PROTOCOL))) {
      throw new IllegalStateException(
          ("%s asks for TLS, and Bowline would connect without it. Set"
                  + " spring.kafka.security.protocol to SSL or SASL_SSL, and no other"
                  + " security.protocol in bowline.address or bowline.properties")
              .formatted(propertyRequiringTls.get()));
    }
    bootProperties.warnOfUnusedProperties();
    return new BrokerAccessSettings(address, settings, tlsStoreCopies::deleteTemporaryFiles);
  }

  /**
   * The property that asks for TLS. A key store or trust store implies TLS, unless a protocol is
   * named.
   */
  private Optional<String> findPropertyRequiringTls() {
    Stream<ClientSetting> asking =
        settingsNamed(SECURITY_PROTOCOL).findAny().isPresent()
            ? settingsNamed(SECURITY_PROTOCOL).filter(protocol -> isTls(protocol.value))
            : Stream.concat(
                settingNames()
                    .filter(KafkaAccessResolver::isTlsStoreSetting)
                    .flatMap(this::settingsNamed),
                settingsNamed(BOOTSTRAP_SERVERS)
                    .filter(servers -> servers.value.contains("SSL://")));
    return asking.map(ClientSetting::property).findFirst();
  }

  private Map<String, String> mergeSettings(
      Map<String, String> bowlineSettings, Optional<SslBundle> serviceSslBundle) {
    Map<String, String> all = new HashMap<>();
    boolean bundled =
        serviceSslBundle.isPresent() || settingsNamed(SSL_BUNDLE).findAny().isPresent();
    settingNames()
        .filter(key ->
            !key.equals(BOOTSTRAP_SERVERS)
                && !isOverriddenByBowlineSetting(key, bowlineSettings.keySet()))
        .filter(key -> !(bundled && isTlsStoreSetting(key)))
        .forEach(key ->
            all.put(
                key,
                valueOrAbsoluteStorePath(
                    requireSameForAllClients(key, "bowline.properties." + key))));
    if (serviceSslBundle.isPresent()) {
      all.putAll(
          toPemSettings(new SslBundleContents(serviceSslBundle.get(), SERVICE_CONNECTION_LABEL)));
      all.putAll(toTlsOptionSettings(serviceSslBundle.get()));
    } else if (bundled) {
      ClientSetting named = requireSameForAllClients(SSL_BUNDLE, "the same bundle for all");
      SslBundle bundle = SslBundleContents.requireBundle(context, named.property, named.value);
      SslBundleContents stores = new SslBundleContents(bundle, named.property);
      all.putAll(
          isBundleReloadable(named.value)
              ? copyStoresToFiles(stores, named.value)
              : toPemSettings(stores));
      all.putAll(toTlsOptionSettings(bundle));
    }
    all.keySet().removeIf(key -> isOverriddenByBowlineSetting(key, bowlineSettings.keySet()));
    all.putAll(bowlineSettings);
    return all;
  }

  /**
   * A key store or trust store is overridden as a whole, since the settings of two stores do not
   * fit together.
   */
  private static boolean isOverriddenByBowlineSetting(String key, Set<String> bowlineSettingNames) {
    return bowlineSettingNames.contains(key)
        || Stream.of(TRUST_STORE_PREFIX, KEY_STORE_PREFIX)
            .filter(key::startsWith)
            .anyMatch(
                store -> bowlineSettingNames.stream().anyMatch(name -> name.startsWith(store)));
  }

  private boolean isBundleReloadable(String bundle) {
    Binder binder = Binder.get(context.getEnvironment());
    return Stream.of("pem", "jks")
        .map(kind -> "spring.ssl.bundle." + kind + "." + bundle + ".reload-on-update")
        .map(name -> ConfigurationPropertyName.adapt(name, '.'))
        .anyMatch(name -> binder.bind(name, Bindable.of(Boolean.class)).orElse(false));
  }

  /**
   * Copies the stores of a reloadable SSL bundle to files, since only certificates in files can be
   * renewed. Files need a writable folder, so other bundles stay in memory.
   */
  private Map<String, String> copyStoresToFiles(SslBundleContents stores, String bundle) {
    Map<String, String> settings = new HashMap<>();
    if (stores.hasTrustedCertificates()) {
      settings.putAll(
          tlsStoreCopies.writeTemporaryTlsStore(
              "ssl.truststore",
              "ssl.truststore.location",
              stores,
              SslBundleContents::writeTemporaryTrustStore));
    }
    if (stores.hasKey()) {
      settings.putAll(
          tlsStoreCopies.writeTemporaryTlsStore(
              "ssl.keystore",
              "ssl.keystore.location",
              stores,
              SslBundleContents::writeTemporaryKeyStore));
    }
    tlsStoreCopies.followBundleReloads(context, bundle);
    return settings;
  }

  private static Map<String, String> toPemSettings(SslBundleContents stores) {
    Map<String, String> settings = new HashMap<>();
    if (stores.hasTrustedCertificates()) {
      settings.put("ssl.truststore.type", "PEM");
      settings.put("ssl.truststore.certificates", stores.trustedPem());
    }
    if (stores.hasKey()) {
      settings.put("ssl.keystore.type", "PEM");
      settings.put("ssl.keystore.key", stores.keyPem());
      settings.put("ssl.keystore.certificate.chain", stores.chainPem());
    }
    return settings;
  }

  private static Map<String, String> toTlsOptionSettings(SslBundle bundle) {
    Map<String, String> settings = new HashMap<>();
    SslOptions options = bundle.getOptions();
    Optional.ofNullable(options.getCiphers())
        .ifPresent(ciphers -> settings.put("ssl.cipher.suites", String.join(",", ciphers)));
    Optional.ofNullable(options.getEnabledProtocols())
        .ifPresent(enabled -> settings.put("ssl.enabled.protocols", String.join(",", enabled)));
    if (!bundle.getProtocol().equals(SslBundle.DEFAULT_PROTOCOL)) {
      settings.put("ssl.protocol", bundle.getProtocol());
    }
    return settings;
  }

  private String valueOrAbsoluteStorePath(ClientSetting setting) {
    if (!setting.property.endsWith("-store-location")) {
      return setting.value;
    }
    try {
      return SslBundleContents.requireStoreResource(context, setting.property, setting.value)
          .getFile()
          .getAbsolutePath();
    } catch (IOException noFile) {
      throw new IllegalStateException(
          setting + " is not a file, which Kafka's client needs. Use spring.kafka.ssl.bundle",
          noFile);
    }
  }

  /**
   * The value of a setting that some client has.
   *
   * @param suggestedProperty what to set if the clients have different values
   */
  private ClientSetting requireSameForAllClients(String key, String suggestedProperty) {
    List<ClientSetting> set = settingsNamed(key).toList();
    for (ClientSetting other : set) {
      if (!other.value.equals(set.getFirst().value)) {
        throw new IllegalStateException(
            "%s and %s differ, and Bowline uses one connection. Set %s, or declare a bean of type Bowline for each"
                .formatted(set.getFirst(), other, suggestedProperty));
      }
    }
    return set.getFirst();
  }

  private Stream<ClientSetting> settingsNamed(String key) {
    return settingsByClient.stream().flatMap(client -> Stream.ofNullable(client.get(key)));
  }

  private Stream<String> settingNames() {
    return settingsByClient.stream().flatMap(client -> client.keySet().stream()).distinct();
  }

  private static boolean isTlsStoreSetting(String key) {
    return key.equals(SSL_BUNDLE)
        || key.startsWith(TRUST_STORE_PREFIX)
        || key.startsWith(KEY_STORE_PREFIX);
  }

  private static boolean isTls(@Nullable String protocol) {
    return protocol != null
        && SettingTextCleaner.cleanValue(protocol).toUpperCase(Locale.ROOT).endsWith("SSL");
  }

  /**
   * Converts Kafka's bootstrap servers to a Bowline address. Kafka's client allows, and ignores, a
   * listener's name before each host.
   */
  private static String toBrokerAddress(String servers) {
    return "kafka://" + servers.replaceAll("\\w+://|[\\s\"']", "");
  }
}
