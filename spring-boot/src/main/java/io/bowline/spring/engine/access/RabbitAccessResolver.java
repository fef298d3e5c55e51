// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.PercentEncoder;
import io.bowline.engine.SettingTextCleaner;
import io.bowline.spring.engine.access.ServiceConnectionFinder.RabbitDetails;
import io.bowline.transport.BrokerAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ResourceUtils;
import org.springframework.util.StringUtils;

/**
 * Address, login and TLS for RabbitMQ from {@code spring.rabbitmq.*} and a service connection. What
 * {@code bowline.*} sets comes first, unless that would lose TLS.
 */
final class RabbitAccessResolver {
  private static final Logger log = LoggerFactory.getLogger(RabbitAccessResolver.class);

  private static final String ADDRESSES_PROPERTY = "addresses";
  private static final String TLS_SCHEME = "amqps";
  private static final String TRUST_STORE_PROPERTY = "ssl.trust.store";
  private static final String KEY_STORE_PROPERTY = "ssl.key.store";

  /**
   * Each of these protocol names allows TLS 1.2, and the transport negotiates the newest version.
   */
  private static final Set<String> ACCEPTED_TLS_PROTOCOLS = Set.of("TLS", "TLSv1.2", "TLSv1.3");

  private static final Pattern ADDRESS_PATTERN =
      Pattern.compile(
          "(?:(?<scheme>amqps?)://)?(?:(?<user>[^:]*)(?::(?<password>.*))?@)?"
              + "(?<host>[^/@?]+)(?:/(?<vhost>[^@?]*))?");

  private final ApplicationContext context;
  private final BootPropertyReader bootProperties;

  RabbitAccessResolver(ApplicationContext context) {
    this.context = context;
    this.bootProperties = new BootPropertyReader(context.getEnvironment(), "spring.rabbitmq");
  }

  boolean hasConfiguredHosts() {
    return !bootProperties.readList(ADDRESSES_PROPERTY).isEmpty()
        || bootProperties.readText("host").isPresent()
        || bootProperties.readText("port").isPresent();
  }

  /**
   * Builds the address, login and TLS settings for the broker that {@code spring.rabbitmq.*} names.
   */
  BrokerAccessSettings fromBootProperties(Map<String, String> bowlineSettings) {
    Optional<String> asking = findPropertyRequiringTls();
    if (asking.isPresent() && anyAddressHasScheme("amqp")) {
      throw new IllegalStateException(
          "%s asks for TLS, and %s has an address without it. Write amqps:// in each"
              .formatted(asking.get(), bootProperties.fullName(ADDRESSES_PROPERTY)));
    }
    RabbitDetails named =
        new RabbitDetails(
            configuredHosts(),
            configuredUser(),
            configuredPassword(),
            partOfFirstAddress("vhost").or(() -> bootProperties.readText("virtual-host")),
            Optional.empty());
    return buildAccess(formatAddress(named, asking.isPresent()), bowlineSettings, Optional.empty());
  }

  /**
   * The broker of {@code bowline.address}. Login and certificates of another broker are not sent to
   * it.
   */
  BrokerAccessSettings fromBowlineAddress(BrokerAccessSettings bowlineAccess) {
    BrokerAddress address = bowlineAccess.parseAddress();
    boolean tls = address.scheme().equals(TLS_SCHEME);
    Optional<String> asking = findPropertyRequiringTls();
    if (asking.isPresent() && !tls) {
      throw new IllegalStateException(
          ("%s asks for TLS, and bowline.address has none. Remove bowline.address, or write"
                  + " amqps:// and the port for TLS. For a second broker without TLS, declare a"
                  + " bean of type Bowline")
              .formatted(asking.get()));
    }
    if (hasConfiguredHosts()
        && Collections.disjoint(
            configuredHostsWithPorts(asking.isPresent()), hostsWithPorts(address))) {
      log.info(
          "spring.rabbitmq.* names other hosts than {}, so Bowline does not use it", bowlineAccess);
      return bowlineAccess;
    }
    String login =
        address.user().isPresent() ? "" : formatLogin(configuredUser(), configuredPassword());
    return buildAccess(
        bowlineAccess.address().replaceFirst("://", Matcher.quoteReplacement("://" + login)),
        bowlineAccess.allProperties(),
        Optional.empty());
  }

  /**
   * Builds the address, login and TLS settings for the broker of a Spring Boot service connection,
   * which replaces any configured address.
   */
  BrokerAccessSettings fromServiceConnection(
      RabbitDetails service,
      @Nullable BrokerAccessSettings bowlineAccess,
      Map<String, String> bowlineSettings) {
    boolean tls = service.bundle().isPresent() || findPropertyRequiringTls().isPresent();
    if (!tls && bowlineAccess != null && bowlineAccess.hasTls()) {
      throw new IllegalStateException(
          "bowline.address asks for TLS, and the service connection to RabbitMQ has none. Give it"
              + " an SSL bundle, or override that property where the service connection is used");
    }
    Map<String, String> all =
        new HashMap<>(bowlineAccess == null ? Map.of() : bowlineAccess.queueProperties());
    all.putAll(bowlineSettings);
    return buildAccess(formatAddress(service, tls), all, service.bundle());
  }

  /**
   * The property that asks for TLS. A key store or trust store implies TLS, unless that is turned
   * off.
   */
  private Optional<String> findPropertyRequiringTls() {
    Optional<Boolean> enabled = bootProperties.readFlag("ssl.enabled");
    if (enabled.orElse(false)) {
      return Optional.of(bootProperties.fullName("ssl.enabled"));
    }
    if (anyAddressHasScheme(TLS_SCHEME)) {
      return Optional.of(bootProperties.fullName(ADDRESSES_PROPERTY));
    }
    Stream<String> stores =
        enabled.isPresent() ? Stream.of() : Stream.of("ssl.trust-store", "ssl.key-store");
    return Stream.concat(Stream.of("ssl.bundle"), stores)
        .filter(name -> bootProperties.readText(name).isPresent())
        .map(bootProperties::fullName)
        .findFirst();
  }

  private BrokerAccessSettings buildAccess(
      String address, Map<String, String> bowlineSettings, Optional<SslBundle> serviceSslBundle) {
    Map<String, String> all = new HashMap<>(bowlineSettings);
    TemporaryTlsStoreFiles copies = new TemporaryTlsStoreFiles();
    if (BrokerAddress.parse(address).scheme().equals(TLS_SCHEME)) {
      bootProperties
          .readFlag("ssl.verify-hostname")
          .ifPresent(verify -> all.putIfAbsent("ssl.verify.hostname", verify.toString()));
      SslBundleContents stores =
          serviceSslBundle
              .map(bundle -> readBundleStores(bundle, "the service connection"))
              .orElseGet(this::readConfiguredTlsStores);
      if (serviceSslBundle.isEmpty()) {
        bootProperties
            .readText("ssl.bundle")
            .ifPresentOrElse(
                bundle -> copies.followBundleReloads(context, bundle),
                () -> useOriginalStoreFiles(all, stores));
      }
      if (stores.hasTrustedCertificates() && !all.containsKey(TRUST_STORE_PROPERTY)) {
        all.putAll(
            copies.writeTemporaryTlsStore(
                TRUST_STORE_PROPERTY,
                TRUST_STORE_PROPERTY,
                stores,
                SslBundleContents::writeTemporaryTrustStore));
      }
      if (stores.hasKey() && !all.containsKey(KEY_STORE_PROPERTY)) {
        all.putAll(
            copies.writeTemporaryTlsStore(
                KEY_STORE_PROPERTY,
                KEY_STORE_PROPERTY,
                stores,
                SslBundleContents::writeTemporaryKeyStore));
      }
    }
    bootProperties.warnOfUnusedProperties();
    return new BrokerAccessSettings(address, all, copies::deleteTemporaryFiles);
  }

  /**
   * Passes key stores and trust stores that are files to the transport without a copy, so that the
   * transport sees when they are renewed.
   */
  private void useOriginalStoreFiles(Map<String, String> settings, SslBundleContents stores) {
    useOriginalStoreFile(
        settings, TRUST_STORE_PROPERTY, readTlsStoreDetails("ssl.trust-store", "JKS"));
    if (stores.hasKey()) {
      useOriginalStoreFile(
          settings, KEY_STORE_PROPERTY, readTlsStoreDetails("ssl.key-store", "PKCS12"));
    }
  }

  private static void useOriginalStoreFile(
      Map<String, String> settings, String name, @Nullable JksSslStoreDetails store) {
    if (store != null && !settings.containsKey(name) && store.location().startsWith("file:")) {
      try {
        settings.put(name, ResourceUtils.getFile(store.location()).getAbsolutePath());
      } catch (IOException e) {
        throw new UncheckedIOException(
            "Cannot read " + store.location() + ". Check its location", e);
      }
      settings.put(name + ".type", store.type());
      Optional.ofNullable(store.password())
          .ifPresent(password -> settings.put(name + ".password", password));
    }
  }

  private SslBundleContents readConfiguredTlsStores() {
    Optional<String> bundle = bootProperties.readText("ssl.bundle");
    if (bundle.isPresent()) {
      String property = bootProperties.fullName("ssl.bundle");
      return readBundleStores(
          SslBundleContents.requireBundle(context, property, bundle.get()), property);
    }
    if (!bootProperties.readFlag("ssl.validate-server-certificate").orElse(true)) {
      throw new IllegalStateException(
          "spring.rabbitmq.ssl.validate-server-certificate is false, and Bowline accepts no"
              + " untrusted certificate. Remove it, and put the broker's certificate into"
              + " spring.rabbitmq.ssl.trust-store");
    }
    JksSslStoreBundle stores =
        new JksSslStoreBundle(
            readTlsStoreDetails("ssl.key-store", "PKCS12"),
            readTlsStoreDetails("ssl.trust-store", "JKS"));
    String protocol = bootProperties.readText("ssl.algorithm").orElse(null);
    return readBundleStores(
        SslBundle.of(stores, null, null, protocol), bootProperties.fullName("ssl.*"));
  }

  private static SslBundleContents readBundleStores(SslBundle bundle, String origin) {
    if (bundle.getOptions().isSpecified()
        || !ACCEPTED_TLS_PROTOCOLS.contains(bundle.getProtocol())) {
      throw new IllegalStateException(
          ("%s sets ciphers or protocols, which Bowline cannot apply to RabbitMQ. Remove them, and"
                  + " set the JVM's jdk.tls.client.cipherSuites and jdk.tls.client.protocols")
              .formatted(origin));
    }
    return new SslBundleContents(bundle, origin);
  }

  private @Nullable JksSslStoreDetails readTlsStoreDetails(String name, String defaultType) {
    String location = bootProperties.readText(name).orElse(null);
    if (location == null) {
      return null;
    }
    try {
      return new JksSslStoreDetails(
          bootProperties.readText(name + "-type").orElse(defaultType),
          null,
          SslBundleContents.requireStoreResource(context, bootProperties.fullName(name), location)
              .getURL()
              .toString(),
          bootProperties.readText(name + "-password").orElse(null));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot read " + bootProperties.fullName(name) + ". Check its location", e);
    }
  }

  private List<Matcher> parseAddresses() {
    List<Matcher> all =
        bootProperties.readList(ADDRESSES_PROPERTY).stream()
            .map(SettingTextCleaner::cleanAddress)
            .map(ADDRESS_PATTERN::matcher)
            .toList();
    if (!all.stream().allMatch(Matcher::matches)) {
      throw new IllegalStateException(
          bootProperties.fullName(ADDRESSES_PROPERTY)
              + " is malformed. Write [amqps://][user:password@]host[:port][/vhost]");
    }
    return all;
  }

  private boolean anyAddressHasScheme(String scheme) {
    return parseAddresses().stream().anyMatch(address -> scheme.equals(address.group("scheme")));
  }

  /**
   * Takes a part from the first address, as Boot does, which percent-decodes it in 4.2 and not in
   * 3.5.
   */
  private Optional<String> partOfFirstAddress(String name) {
    return parseAddresses().stream()
        .findFirst()
        .map(address -> address.group(name))
        .map(text ->
            SpringBootVersion.getVersion().matches("(3|4\\.[01])\\..*")
                ? text
                : percentDecode(text));
  }

  private String percentDecode(String text) {
    try {
      return StringUtils.uriDecode(text, UTF_8);
    } catch (IllegalArgumentException _) {
      throw new IllegalStateException(
          bootProperties.fullName(ADDRESSES_PROPERTY) + " is malformed. Write %25 for %");
    }
  }

  private Optional<String> configuredUser() {
    return partOfFirstAddress("user").or(() -> bootProperties.readText("username"));
  }

  private Optional<String> configuredPassword() {
    return partOfFirstAddress("password").or(() -> bootProperties.readText("password"));
  }

  private List<String> configuredHosts() {
    List<String> listed = parseAddresses().stream().map(address -> address.group("host")).toList();
    String port =
        bootProperties
            .readText("port")
            .map(number -> ":" + SettingTextCleaner.cleanValue(number))
            .orElse("");
    return listed.isEmpty()
        ? List.of(
            bootProperties.readText("host").map(SettingTextCleaner::cleanValue).orElse("localhost")
                + port)
        : listed;
  }

  private List<String> configuredHostsWithPorts(boolean tls) {
    return hostsWithPorts(
        BrokerAddress.parse(schemePrefix(tls) + String.join(",", configuredHosts())));
  }

  private static List<String> hostsWithPorts(BrokerAddress address) {
    return address.hosts(address.scheme().equals(TLS_SCHEME) ? 5671 : 5672);
  }

  private static String formatAddress(RabbitDetails broker, boolean tls) {
    return schemePrefix(tls)
        + formatLogin(broker.user(), broker.password())
        + String.join(",", broker.hosts())
        + broker.virtualHost().map(name -> "/" + PercentEncoder.encode(name)).orElse("");
  }

  private static String schemePrefix(boolean tls) {
    return tls ? "amqps://" : "rabbitmq://";
  }

  /** If only the user or only the password is missing, it defaults to guest, as in Boot. */
  private static String formatLogin(Optional<String> user, Optional<String> password) {
    return user.isEmpty() && password.isEmpty()
        ? ""
        : PercentEncoder.encode(user.orElse("guest"))
            + ":"
            + PercentEncoder.encode(password.orElse("guest"))
            + "@";
  }
}
