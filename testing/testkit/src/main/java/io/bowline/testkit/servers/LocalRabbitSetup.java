// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.engine.CheckReturnValue;
import io.bowline.testkit.engine.servers.ServerWorkspace;
import io.bowline.testkit.tls.TestCertificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The configuration of a {@link LocalRabbit}. Immutable; each method returns a new object. Its text
 * contains names of files, never their contents.
 */
public final class LocalRabbitSetup {
  private final List<String> settings;
  private final List<String> plugins;
  private final Map<String, Path> tlsFilesByName;
  private final boolean hasTlsListener;

  private LocalRabbitSetup(
      List<String> settings,
      List<String> plugins,
      Map<String, Path> tlsFilesByName,
      boolean hasTlsListener) {
    this.settings = List.copyOf(settings);
    this.plugins = List.copyOf(plugins);
    this.tlsFilesByName = Map.copyOf(tlsFilesByName);
    this.hasTlsListener = hasTlsListener;
  }

  /** The default: one listener without TLS, and the user guest. */
  public static LocalRabbitSetup plain() {
    return new LocalRabbitSetup(List.of(), List.of("rabbitmq_management"), Map.of(), false);
  }

  /** Adds a line to rabbitmq.conf. */
  @CheckReturnValue
  public LocalRabbitSetup setting(String line) {
    return new LocalRabbitSetup(
        withElement(settings, line), plugins, tlsFilesByName, hasTlsListener);
  }

  /**
   * Adds a listener for TLS with this certificate, at {@link LocalRabbit#tlsAddress} and at
   * 127.0.0.2, for which the certificate is not valid.
   */
  @CheckReturnValue
  public LocalRabbitSetup tls(TestCertificates.Identity identity) {
    Map<String, Path> more = new LinkedHashMap<>(tlsFilesByName);
    more.put("server.pem", identity.certificate());
    more.put("server.key", identity.key());
    more.put("ca.pem", TestCertificates.get().authority());
    return new LocalRabbitSetup(settings, plugins, more, true);
  }

  /**
   * Adds a listener for TLS that accepts only clients with a certificate of the trusted authority.
   * The certificate's common name can be used as the user (SASL EXTERNAL).
   */
  @CheckReturnValue
  public LocalRabbitSetup clientCertificates() {
    return setting("ssl_options.verify = verify_peer")
        .setting("ssl_options.fail_if_no_peer_cert = true")
        .setting("auth_mechanisms.1 = PLAIN")
        .setting("auth_mechanisms.2 = EXTERNAL")
        .setting("ssl_cert_login_from = common_name")
        .plugin("rabbitmq_auth_mechanism_ssl");
  }

  /** Enables a plugin that comes with RabbitMQ. */
  @CheckReturnValue
  public LocalRabbitSetup plugin(String name) {
    return new LocalRabbitSetup(
        settings, withElement(plugins, name), tlsFilesByName, hasTlsListener);
  }

  private static List<String> withElement(List<String> list, String element) {
    List<String> more = new ArrayList<>(list);
    more.add(element);
    return more;
  }

  boolean hasTls() {
    return hasTlsListener;
  }

  /** The content of enabled_plugins. */
  String formatPlugins() {
    return "[" + String.join(",", plugins) + "].\n";
  }

  /** The lines of rabbitmq.conf that follow those which every node has. */
  String formatSettings() {
    return String.join("\n", settings) + "\n";
  }

  /** Copies the files to the folder of the configuration, where the node can read them. */
  void copyTlsFiles(ServerWorkspace folder) {
    tlsFilesByName.forEach((name, file) -> {
      try {
        folder.write(name, Files.readString(file));
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot read " + file, e);
      }
    });
  }

  @Override
  public String toString() {
    return "LocalRabbitSetup[tls=" + hasTlsListener + ", plugins=" + plugins + "]";
  }
}
