// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import io.bowline.engine.TypedText;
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
final class KafkaAccess {
  private static final Logger log = LoggerFactory.getLogger(KafkaAccess.class);

  private static final int PORT = 9092;
  private static final String SERVERS = "bootstrap.servers";
  private static final String PROTOCOL = "security.protocol";
  private static final String JAAS = "sasl.jaas.config";
  private static final String BUNDLE = "ssl.bundle";
  private static final String TRUST = "ssl.truststore.";
  private static final String KEY = "ssl.key";
  private static final String SERVICE = "the service connection";

  /** The prefixes of those settings of Kafka's client that concern the connection. */
  private static final List<String> OF_CONNECTION =
      List.of(SERVERS, "security.", "ssl.", "sasl.", "client.dns.lookup", "config.providers");

  private static final Map<String, String> NAMES =
      Map.ofEntries(
          Map.entry(PROTOCOL, PROTOCOL),
          Map.entry(BUNDLE, BUNDLE),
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
  private final BootProperties boot;
  private final StoreCopies copies = new StoreCopies();

  /** What Boot would give its producer and consumer, and what is set for its admin client only. */
  private final List<Map<String, Setting>> clients;

  /** A value, which may be a secret, and the property that set it. */
  private record Setting(String property, String value) {
    @Override
    public String toString() {
      return property;
    }
  }

  KafkaAccess(ApplicationContext context) {
    this.context = context;
    this.boot = new BootProperties(context.getEnvironment(), "spring.kafka");
    this.clients = List.of(read("", "producer."), read("", "consumer."), read("admin."));
  }

  private Map<String, Setting> read(String... levels) {
    Map<String, Setting> found = new TreeMap<>();
    for (String level : levels) {
      if (level.isEmpty() && boot.flag("jaas.enabled").orElse(false)) {
        found.put(JAAS, new Setting(boot.name("jaas"), jaas()));
      }
      List<String> servers = boot.list(level + "bootstrap-servers");
      if (!servers.isEmpty()) {
        found.put(
            SERVERS,
            new Setting(boot.name(level + "bootstrap-servers"), String.join(",", servers)));
      }
      NAMES.forEach(
          (name, key) ->
              boot.text(level + name)
                  .ifPresent(value -> found.put(key, new Setting(boot.name(level + name), value))));
      boot.map(level + "properties")
          .forEach(
              (key, value) -> {
                if (OF_CONNECTION.stream().anyMatch(key::startsWith)) {
                  String property = boot.name(level + "properties." + key);
                  boot.used(property);
                  found.put(key, new Setting(property, value));
                }
              });
    }
    return found;
  }

  private String jaas() {
    StringBuilder text =
        new StringBuilder(
                boot.text("jaas.login-module")
                    .orElse("com.sun.security.auth.module.Krb5LoginModule"))
            .append(' ')
            .append(boot.text("jaas.control-flag").orElse("required").toLowerCase(Locale.ROOT));
    boot.map("jaas.options")
        .forEach(
            (name, value) -> {
              boot.used(boot.name("jaas.options." + name));
              String escaped = value.replace("\\", "\\\\").replace("\"", "\\\"");
              text.append(" %s=\"%s\"".formatted(name, escaped));
            });
    return text.append(';').toString();
  }

  boolean hasHosts() {
    return all(SERVERS).findAny().isPresent();
  }

  /** The cluster that Boot's properties name. */
  BrokerAccess alone(Map<String, String> own) {
    String servers = hasHosts() ? one(SERVERS, "bowline.address").value : "localhost:" + PORT;
    return checked(address(servers), merged(own, Optional.empty()), askingForTls());
  }

  /**
   * The cluster of {@code bowline.address}. Login and certificates of another cluster are not sent
   * to it.
   */
  BrokerAccess beside(BrokerAccess own) {
    List<String> hosts = own.parsed().hosts(PORT);
    boolean same =
        !hasHosts()
            || all(SERVERS)
                .map(servers -> BrokerAddress.parse(address(servers.value)).hosts(PORT))
                .anyMatch(named -> !Collections.disjoint(named, hosts));
    if (same) {
      if (own.parsed().user().isPresent()) {
        clients.forEach(client -> client.remove(JAAS));
      }
      return checked(own.address(), merged(settings(own), Optional.empty()), askingForTls());
    }
    Optional<String> asking = askingForTls();
    if (asking.isPresent() && !hasTls(own)) {
      throw new IllegalStateException(
          ("%s asks for TLS, and bowline.address names other servers without it. Remove"
                  + " bowline.address, or set bowline.properties.security.protocol to SSL or"
                  + " SASL_SSL. For a second cluster without TLS, declare a bean of type Bowline")
              .formatted(asking.get()));
    }
    log.info("spring.kafka.* names other servers than {}, so Bowline does not use it", own);
    return own;
  }

  /** The cluster of a service connection, in place of an address. */
  BrokerAccess of(
      ServiceConnections.Kafka service, @Nullable BrokerAccess replaced, Map<String, String> own) {
    Map<String, String> first = new HashMap<>(own);
    service.protocol().ifPresent(protocol -> first.putIfAbsent(PROTOCOL, protocol));
    Optional<String> asking = askingForTls();
    if (service.bundle().isPresent() || isTls(service.protocol().orElse(null))) {
      asking = Optional.of(SERVICE);
    } else if (replaced != null && replaced.hasTls()) {
      asking = Optional.of("bowline.address");
    }
    Map<String, String> all = merged(first, service.bundle());
    if (asking.isPresent() && !asking.get().equals(SERVICE) && !isTls(all.get(PROTOCOL))) {
      throw new IllegalStateException(
          ("%s asks for TLS, and the service connection to Kafka has none. Give it an SSL bundle,"
                  + " or override that property where the service connection is used")
              .formatted(asking.get()));
    }
    return checked(address(String.join(",", service.hosts())), all, asking);
  }

  static boolean hasTls(BrokerAccess own) {
    return isTls(settings(own).get(PROTOCOL));
  }

  /** A login in the address implies TLS. */
  private static Map<String, String> settings(BrokerAccess own) {
    Map<String, String> settings = own.allProperties();
    if (own.parsed().user().isPresent()) {
      settings.putIfAbsent(PROTOCOL, "SASL_SSL");
    }
    return settings;
  }

  private BrokerAccess checked(String address, Map<String, String> all, Optional<String> asking) {
    if (asking.isPresent() && !isTls(all.get(PROTOCOL))) {
      throw new IllegalStateException(
          ("%s asks for TLS, and Bowline would connect without it. Set"
                  + " spring.kafka.security.protocol to SSL or SASL_SSL, and no other"
                  + " security.protocol in bowline.address or bowline.properties")
              .formatted(asking.get()));
    }
    boot.logUnused();
    return new BrokerAccess(address, all, copies::delete);
  }

  /**
   * The property that asks for TLS. A key store or trust store implies TLS, unless a protocol is
   * named.
   */
  private Optional<String> askingForTls() {
    Stream<Setting> asking =
        all(PROTOCOL).findAny().isPresent()
            ? all(PROTOCOL).filter(protocol -> isTls(protocol.value))
            : Stream.concat(
                keys().filter(KafkaAccess::isOfStore).flatMap(this::all),
                all(SERVERS).filter(servers -> servers.value.contains("SSL://")));
    return asking.map(Setting::property).findFirst();
  }

  private Map<String, String> merged(Map<String, String> own, Optional<SslBundle> ofService) {
    Map<String, String> all = new HashMap<>();
    boolean bundled = ofService.isPresent() || all(BUNDLE).findAny().isPresent();
    keys()
        .filter(key -> !key.equals(SERVERS) && !isReplaced(key, own.keySet()))
        .filter(key -> !(bundled && isOfStore(key)))
        .forEach(key -> all.put(key, value(one(key, "bowline.properties." + key))));
    if (ofService.isPresent()) {
      all.putAll(inMemory(new TlsStores(ofService.get(), SERVICE)));
      all.putAll(options(ofService.get()));
    } else if (bundled) {
      Setting named = one(BUNDLE, "the same bundle for all");
      SslBundle bundle = TlsStores.bundle(context, named.property, named.value);
      TlsStores stores = new TlsStores(bundle, named.property);
      all.putAll(isReloaded(named.value) ? inFiles(stores, named.value) : inMemory(stores));
      all.putAll(options(bundle));
    }
    all.keySet().removeIf(key -> isReplaced(key, own.keySet()));
    all.putAll(own);
    return all;
  }

  /** A store is replaced as a whole, since the parts of two do not fit together. */
  private static boolean isReplaced(String key, Set<String> own) {
    return own.contains(key)
        || Stream.of(TRUST, KEY)
            .filter(key::startsWith)
            .anyMatch(store -> own.stream().anyMatch(name -> name.startsWith(store)));
  }

  private boolean isReloaded(String bundle) {
    Binder binder = Binder.get(context.getEnvironment());
    return Stream.of("pem", "jks")
        .map(kind -> "spring.ssl.bundle." + kind + "." + bundle + ".reload-on-update")
        .map(name -> ConfigurationPropertyName.adapt(name, '.'))
        .anyMatch(name -> binder.bind(name, Bindable.of(Boolean.class)).orElse(false));
  }

  /** Only files can be renewed. They need a writable folder, so other bundles stay in memory. */
  private Map<String, String> inFiles(TlsStores stores, String bundle) {
    Map<String, String> settings = new HashMap<>();
    if (stores.hasTrusted()) {
      settings.putAll(
          copies.add("ssl.truststore", "ssl.truststore.location", stores, TlsStores::writeTrusted));
    }
    if (stores.hasKey()) {
      settings.putAll(
          copies.add("ssl.keystore", "ssl.keystore.location", stores, TlsStores::writeKey));
    }
    copies.follow(context, bundle);
    return settings;
  }

  private static Map<String, String> inMemory(TlsStores stores) {
    Map<String, String> settings = new HashMap<>();
    if (stores.hasTrusted()) {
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

  private static Map<String, String> options(SslBundle bundle) {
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

  private String value(Setting setting) {
    if (!setting.property.endsWith("-store-location")) {
      return setting.value;
    }
    try {
      return TlsStores.resource(context, setting.property, setting.value)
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
   * @param instead what to set if the clients have different values
   */
  private Setting one(String key, String instead) {
    List<Setting> set = all(key).toList();
    for (Setting other : set) {
      if (!other.value.equals(set.get(0).value)) {
        throw new IllegalStateException(
            "%s and %s differ, and Bowline uses one connection. Set %s, or declare a bean of type Bowline for each"
                .formatted(set.get(0), other, instead));
      }
    }
    return set.get(0);
  }

  private Stream<Setting> all(String key) {
    return clients.stream().flatMap(client -> Stream.ofNullable(client.get(key)));
  }

  private Stream<String> keys() {
    return clients.stream().flatMap(client -> client.keySet().stream()).distinct();
  }

  private static boolean isOfStore(String key) {
    return key.equals(BUNDLE) || key.startsWith(TRUST) || key.startsWith(KEY);
  }

  private static boolean isTls(@Nullable String protocol) {
    return protocol != null && TypedText.value(protocol).toUpperCase(Locale.ROOT).endsWith("SSL");
  }

  /** Kafka's client allows, and ignores, a listener's name before each host. */
  private static String address(String servers) {
    return "kafka://" + servers.replaceAll("\\w+://|[\\s\"']", "");
  }
}
