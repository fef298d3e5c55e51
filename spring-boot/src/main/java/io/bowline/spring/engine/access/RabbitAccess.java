// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.TypedText;
import io.bowline.spring.engine.access.ServiceConnections.Rabbit;
import io.bowline.transport.BrokerAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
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
final class RabbitAccess {
  private static final Logger log = LoggerFactory.getLogger(RabbitAccess.class);

  private static final String ADDRESSES = "addresses";
  private static final String TLS = "amqps";
  private static final String TRUST = "ssl.trust.store";
  private static final String KEY = "ssl.key.store";

  /**
   * Each of these protocol names allows TLS 1.2, and the transport negotiates the newest version.
   */
  private static final Set<String> PROTOCOLS = Set.of("TLS", "TLSv1.2", "TLSv1.3");

  private static final Pattern ADDRESS =
      Pattern.compile(
          "(?:(?<scheme>amqps?)://)?(?:(?<user>[^:]*)(?::(?<password>.*))?@)?"
              + "(?<host>[^/@?]+)(?:/(?<vhost>[^@?]*))?");

  private final ApplicationContext context;
  private final BootProperties boot;

  RabbitAccess(ApplicationContext context) {
    this.context = context;
    this.boot = new BootProperties(context.getEnvironment(), "spring.rabbitmq");
  }

  boolean hasHosts() {
    return !boot.list(ADDRESSES).isEmpty()
        || boot.text("host").isPresent()
        || boot.text("port").isPresent();
  }

  /** The broker that Boot's properties name. */
  BrokerAccess alone(Map<String, String> own) {
    Optional<String> asking = askingForTls();
    if (asking.isPresent() && hasScheme("amqp")) {
      throw new IllegalStateException(
          "%s asks for TLS, and %s has an address without it. Write amqps:// in each"
              .formatted(asking.get(), boot.name(ADDRESSES)));
    }
    Rabbit named =
        new Rabbit(
            hosts(),
            user(),
            password(),
            part("vhost").or(() -> boot.text("virtual-host")),
            Optional.empty());
    return access(address(named, asking.isPresent()), own, Optional.empty());
  }

  /**
   * The broker of {@code bowline.address}. Login and certificates of another broker are not sent to
   * it.
   */
  BrokerAccess beside(BrokerAccess own) {
    BrokerAddress address = own.parsed();
    boolean tls = address.scheme().equals(TLS);
    Optional<String> asking = askingForTls();
    if (asking.isPresent() && !tls) {
      throw new IllegalStateException(
          ("%s asks for TLS, and bowline.address has none. Remove bowline.address, or write"
                  + " amqps:// and the port for TLS. For a second broker without TLS, declare a"
                  + " bean of type Bowline")
              .formatted(asking.get()));
    }
    if (hasHosts() && Collections.disjoint(namedHosts(asking.isPresent()), hosts(address))) {
      log.info("spring.rabbitmq.* names other hosts than {}, so Bowline does not use it", own);
      return own;
    }
    String login = address.user().isPresent() ? "" : login(user(), password());
    return access(
        own.address().replaceFirst("://", Matcher.quoteReplacement("://" + login)),
        own.allProperties(),
        Optional.empty());
  }

  /** The broker of a service connection, in place of an address. */
  BrokerAccess of(Rabbit service, @Nullable BrokerAccess replaced, Map<String, String> own) {
    boolean tls = service.bundle().isPresent() || askingForTls().isPresent();
    if (!tls && replaced != null && replaced.hasTls()) {
      throw new IllegalStateException(
          "bowline.address asks for TLS, and the service connection to RabbitMQ has none. Give it"
              + " an SSL bundle, or override that property where the service connection is used");
    }
    Map<String, String> all = new HashMap<>(replaced == null ? Map.of() : replaced.queues());
    all.putAll(own);
    return access(address(service, tls), all, service.bundle());
  }

  /**
   * The property that asks for TLS. A key store or trust store implies TLS, unless that is turned
   * off.
   */
  private Optional<String> askingForTls() {
    Optional<Boolean> enabled = boot.flag("ssl.enabled");
    if (enabled.orElse(false)) {
      return Optional.of(boot.name("ssl.enabled"));
    }
    if (hasScheme(TLS)) {
      return Optional.of(boot.name(ADDRESSES));
    }
    Stream<String> stores =
        enabled.isPresent() ? Stream.of() : Stream.of("ssl.trust-store", "ssl.key-store");
    return Stream.concat(Stream.of("ssl.bundle"), stores)
        .filter(name -> boot.text(name).isPresent())
        .map(boot::name)
        .findFirst();
  }

  private BrokerAccess access(
      String address, Map<String, String> own, Optional<SslBundle> ofService) {
    Map<String, String> all = new HashMap<>(own);
    StoreCopies copies = new StoreCopies();
    if (BrokerAddress.parse(address).scheme().equals(TLS)) {
      boot.flag("ssl.verify-hostname")
          .ifPresent(verify -> all.putIfAbsent("ssl.verify.hostname", verify.toString()));
      TlsStores stores =
          ofService.map(bundle -> stores(bundle, "the service connection")).orElseGet(this::stores);
      if (ofService.isEmpty()) {
        boot.text("ssl.bundle")
            .ifPresentOrElse(
                bundle -> copies.follow(context, bundle), () -> useOriginals(all, stores));
      }
      if (stores.hasTrusted() && !all.containsKey(TRUST)) {
        all.putAll(copies.add(TRUST, TRUST, stores, TlsStores::writeTrusted));
      }
      if (stores.hasKey() && !all.containsKey(KEY)) {
        all.putAll(copies.add(KEY, KEY, stores, TlsStores::writeKey));
      }
    }
    boot.logUnused();
    return new BrokerAccess(address, all, copies::delete);
  }

  /** Stores that are files need no copy, and the transport then sees when they are renewed. */
  private void useOriginals(Map<String, String> all, TlsStores stores) {
    useOriginal(all, TRUST, store("ssl.trust-store", "JKS"));
    if (stores.hasKey()) {
      useOriginal(all, KEY, store("ssl.key-store", "PKCS12"));
    }
  }

  private static void useOriginal(
      Map<String, String> all, String name, @Nullable JksSslStoreDetails store) {
    if (store != null && !all.containsKey(name) && store.location().startsWith("file:")) {
      try {
        all.put(name, ResourceUtils.getFile(store.location()).getAbsolutePath());
      } catch (IOException e) {
        throw new UncheckedIOException(
            "Cannot read " + store.location() + ". Check its location", e);
      }
      all.put(name + ".type", store.type());
      Optional.ofNullable(store.password())
          .ifPresent(password -> all.put(name + ".password", password));
    }
  }

  private TlsStores stores() {
    Optional<String> bundle = boot.text("ssl.bundle");
    if (bundle.isPresent()) {
      String property = boot.name("ssl.bundle");
      return stores(TlsStores.bundle(context, property, bundle.get()), property);
    }
    if (!boot.flag("ssl.validate-server-certificate").orElse(true)) {
      throw new IllegalStateException(
          "spring.rabbitmq.ssl.validate-server-certificate is false, and Bowline accepts no"
              + " untrusted certificate. Remove it, and put the broker's certificate into"
              + " spring.rabbitmq.ssl.trust-store");
    }
    JksSslStoreBundle stores =
        new JksSslStoreBundle(store("ssl.key-store", "PKCS12"), store("ssl.trust-store", "JKS"));
    String protocol = boot.text("ssl.algorithm").orElse(null);
    return stores(SslBundle.of(stores, null, null, protocol), boot.name("ssl.*"));
  }

  private static TlsStores stores(SslBundle bundle, String origin) {
    if (bundle.getOptions().isSpecified() || !PROTOCOLS.contains(bundle.getProtocol())) {
      throw new IllegalStateException(
          ("%s sets ciphers or protocols, which Bowline cannot apply to RabbitMQ. Remove them, and"
                  + " set the JVM's jdk.tls.client.cipherSuites and jdk.tls.client.protocols")
              .formatted(origin));
    }
    return new TlsStores(bundle, origin);
  }

  private @Nullable JksSslStoreDetails store(String name, String usualType) {
    String location = boot.text(name).orElse(null);
    if (location == null) {
      return null;
    }
    try {
      return new JksSslStoreDetails(
          boot.text(name + "-type").orElse(usualType),
          null,
          TlsStores.resource(context, boot.name(name), location).getURL().toString(),
          boot.text(name + "-password").orElse(null));
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read " + boot.name(name) + ". Check its location", e);
    }
  }

  private List<Matcher> addresses() {
    List<Matcher> all =
        boot.list(ADDRESSES).stream().map(TypedText::address).map(ADDRESS::matcher).toList();
    if (!all.stream().allMatch(Matcher::matches)) {
      throw new IllegalStateException(
          boot.name(ADDRESSES)
              + " is malformed. Write [amqps://][user:password@]host[:port][/vhost]");
    }
    return all;
  }

  private boolean hasScheme(String scheme) {
    return addresses().stream().anyMatch(address -> scheme.equals(address.group("scheme")));
  }

  /**
   * Takes a part from the first address, as Boot does, which percent-decodes it in 4.2 and not in
   * 3.5.
   */
  private Optional<String> part(String name) {
    return addresses().stream()
        .findFirst()
        .map(address -> address.group(name))
        .map(
            text ->
                SpringBootVersion.getVersion().matches("(3|4\\.[01])\\..*") ? text : decoded(text));
  }

  private String decoded(String text) {
    try {
      return StringUtils.uriDecode(text, UTF_8);
    } catch (IllegalArgumentException showsTheText) {
      throw new IllegalStateException(boot.name(ADDRESSES) + " is malformed. Write %25 for %");
    }
  }

  private Optional<String> user() {
    return part("user").or(() -> boot.text("username"));
  }

  private Optional<String> password() {
    return part("password").or(() -> boot.text("password"));
  }

  private List<String> hosts() {
    List<String> listed = addresses().stream().map(address -> address.group("host")).toList();
    String port = boot.text("port").map(number -> ":" + TypedText.value(number)).orElse("");
    return listed.isEmpty()
        ? List.of(boot.text("host").map(TypedText::value).orElse("localhost") + port)
        : listed;
  }

  private List<String> namedHosts(boolean tls) {
    return hosts(BrokerAddress.parse(scheme(tls) + String.join(",", hosts())));
  }

  private static List<String> hosts(BrokerAddress address) {
    return address.hosts(address.scheme().equals(TLS) ? 5671 : 5672);
  }

  private static String address(Rabbit broker, boolean tls) {
    return scheme(tls)
        + login(broker.user(), broker.password())
        + String.join(",", broker.hosts())
        + broker.virtualHost().map(name -> "/" + encoded(name)).orElse("");
  }

  private static String scheme(boolean tls) {
    return tls ? "amqps://" : "rabbitmq://";
  }

  /** If only the user or only the password is missing, it defaults to guest, as in Boot. */
  private static String login(Optional<String> user, Optional<String> password) {
    return user.isEmpty() && password.isEmpty()
        ? ""
        : encoded(user.orElse("guest")) + ":" + encoded(password.orElse("guest")) + "@";
  }

  private static String encoded(String part) {
    return URLEncoder.encode(part, UTF_8).replace("+", "%20");
  }
}
