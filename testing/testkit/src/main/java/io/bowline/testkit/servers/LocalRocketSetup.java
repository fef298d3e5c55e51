// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.engine.CheckReturnValue;
import io.bowline.testkit.tls.TestCertificates;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The configuration of a {@link LocalRocket}. Immutable; each method returns a new object. Its text
 * contains names of settings, never their values.
 */
public final class LocalRocketSetup {
  /**
   * Options for how RocketMQ is deployed: with its proxy in cluster mode, with a controller, or
   * with the proxy in a separate process.
   */
  private enum DeploymentOption {
    CLUSTER,
    CONTROLLER,
    SEPARATE_PROXY
  }

  private static final String AUTH_PACKAGE = "org.apache.rocketmq.auth.";
  private static final String PROXY_AUTH_PACKAGE = "org.apache.rocketmq.proxy.auth.";

  private final Map<String, String> brokerSettings;
  private final Map<String, String> proxySettings;
  private final Set<DeploymentOption> deploymentOptions;
  private final List<String> superUserNameAndPassword;
  private final List<String> certificateJvmOptions;

  private LocalRocketSetup(
      Map<String, String> brokerSettings,
      Map<String, String> proxySettings,
      Set<DeploymentOption> deploymentOptions,
      List<String> superUserNameAndPassword,
      List<String> certificateJvmOptions) {
    this.brokerSettings = brokerSettings;
    this.proxySettings = proxySettings;
    this.deploymentOptions = deploymentOptions;
    this.superUserNameAndPassword = superUserNameAndPassword;
    this.certificateJvmOptions = certificateJvmOptions;
  }

  /** The default: no access control and no TLS. */
  public static LocalRocketSetup plain() {
    return new LocalRocketSetup(Map.of(), Map.of(), Set.of(), List.of(), List.of());
  }

  /** Sets a value in broker.conf. */
  @CheckReturnValue
  public LocalRocketSetup broker(String name, String value) {
    return new LocalRocketSetup(
        withEntry(brokerSettings, name, value),
        proxySettings,
        deploymentOptions,
        superUserNameAndPassword,
        certificateJvmOptions);
  }

  /** Sets a text in rmq-proxy.json. */
  @CheckReturnValue
  public LocalRocketSetup proxy(String name, String value) {
    return withProxyJson(name, "\"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + "\"");
  }

  /** Sets a number in rmq-proxy.json. */
  @CheckReturnValue
  public LocalRocketSetup proxy(String name, int value) {
    return withProxyJson(name, Integer.toString(value));
  }

  private LocalRocketSetup withProxyJson(String name, String json) {
    return new LocalRocketSetup(
        brokerSettings,
        withEntry(proxySettings, name, json),
        deploymentOptions,
        superUserNameAndPassword,
        certificateJvmOptions);
  }

  /**
   * Runs the proxy in cluster mode, as most installations with several proxies do: it connects to
   * the broker by the network, and returns to clients the addresses that they used. {@link
   * LocalRocket#proxied} needs this. Cannot be combined with {@link #superUser}, since such a proxy
   * has no rights when it starts.
   */
  @CheckReturnValue
  public LocalRocketSetup cluster() {
    return withDeploymentOption(DeploymentOption.CLUSTER);
  }

  /**
   * Adds a controller to the name server, which elects the master for automatic failover. {@link
   * LocalRocket#controller} needs this, and a {@link LocalRocketReplica} can then become master.
   */
  @CheckReturnValue
  public LocalRocketSetup controller() {
    return withDeploymentOption(DeploymentOption.CONTROLLER);
  }

  /** Leaves the start of the proxy to a {@link LocalRocketCluster}. */
  LocalRocketSetup separateProxy() {
    return cluster().withDeploymentOption(DeploymentOption.SEPARATE_PROXY);
  }

  private LocalRocketSetup withDeploymentOption(DeploymentOption option) {
    Set<DeploymentOption> all = EnumSet.of(option);
    all.addAll(deploymentOptions);
    return new LocalRocketSetup(
        brokerSettings,
        proxySettings,
        Set.copyOf(all),
        superUserNameAndPassword,
        certificateJvmOptions);
  }

  /**
   * Enables authentication and authorization (ACL 2.0) for the broker and its proxy. This user may
   * do everything; create others by the broker's admin port.
   */
  @CheckReturnValue
  public LocalRocketSetup superUser(String name, String password) {
    String inner = "{\"accessKey\":\"%s\",\"secretKey\":\"%s\"}".formatted(name, password);
    LocalRocketSetup asked = this;
    for (String part : List.of("authentication", "authorization")) {
      String word = part.equals("authentication") ? "Authentication" : "Authorization";
      String provider = AUTH_PACKAGE + part + ".provider.Default" + word + "Provider";
      String local = AUTH_PACKAGE + part + ".provider.Local" + word + "MetadataProvider";
      String remote = PROXY_AUTH_PACKAGE + "Proxy" + word + "MetadataProvider";
      asked =
          asked
              .broker(part + "Enabled", "true")
              .broker(part + "Provider", provider)
              .broker(part + "MetadataProvider", local)
              .withProxyJson(part + "Enabled", "true")
              .proxy(part + "Provider", provider)
              .proxy(part + "MetadataProvider", remote);
    }
    String first = "{\"username\":\"%s\",\"password\":\"%s\"}".formatted(name, password);
    asked =
        asked
            .broker("initAuthenticationUser", first)
            .broker("innerClientAuthenticationCredentials", inner)
            .proxy("innerClientAuthenticationCredentials", inner);
    return new LocalRocketSetup(
        asked.brokerSettings,
        asked.proxySettings,
        deploymentOptions,
        List.of(name, password),
        certificateJvmOptions);
  }

  /**
   * Sets the certificate of the proxy, the name server and the broker. They still accept clients
   * without TLS.
   */
  @CheckReturnValue
  public LocalRocketSetup certificate(TestCertificates.Identity identity) {
    LocalRocketSetup ofProxy =
        withProxyJson("tlsTestModeEnable", "false")
            .proxy("tlsCertPath", identity.certificate().toString())
            .proxy("tlsKeyPath", identity.key().toString());
    return new LocalRocketSetup(
        brokerSettings,
        ofProxy.proxySettings,
        deploymentOptions,
        superUserNameAndPassword,
        List.of(
            "-Dtls.test.mode.enable=false",
            "-Dtls.server.certPath=" + identity.certificate(),
            "-Dtls.server.keyPath=" + identity.key()));
  }

  List<String> certificateJvmOptions() {
    return certificateJvmOptions;
  }

  private static Map<String, String> withEntry(
      Map<String, String> settings, String name, String value) {
    Map<String, String> all = new LinkedHashMap<>(settings);
    all.put(name, value);
    return all;
  }

  /**
   * Disables TLS unless a test needs it, because each port would create a certificate, which takes
   * seconds.
   */
  String tlsModeJvmOption() {
    return "-Dtls.server.mode="
        + (proxySettings.containsKey("tlsCertPath") ? "permissive" : "disabled");
  }

  boolean isProxyInClusterMode() {
    return deploymentOptions.contains(DeploymentOption.CLUSTER);
  }

  boolean hasController() {
    return deploymentOptions.contains(DeploymentOption.CONTROLLER);
  }

  String formatBrokerSettings() {
    StringBuilder lines = new StringBuilder();
    brokerSettings.forEach(
        (name, value) -> lines.append(name).append('=').append(value).append('\n'));
    return lines.toString();
  }

  String formatProxySettings() {
    StringBuilder lines = new StringBuilder();
    proxySettings.forEach(
        (name, value) -> lines.append(",\n  \"").append(name).append("\": ").append(value));
    return lines.toString();
  }

  /** The launcher's arguments after the broker's address. */
  List<String> launcherArguments() {
    String inside = isProxyInClusterMode() ? "cluster" : "local";
    String mode = deploymentOptions.contains(DeploymentOption.SEPARATE_PROXY) ? "none" : inside;
    return superUserNameAndPassword.isEmpty()
        ? List.of(mode)
        : List.of(mode, superUserNameAndPassword.get(0), superUserNameAndPassword.get(1));
  }

  @Override
  public String toString() {
    return "LocalRocketSetup["
        + new TreeSet<>(deploymentOptions)
        + ", broker="
        + new TreeSet<>(brokerSettings.keySet())
        + ", proxy="
        + new TreeSet<>(proxySettings.keySet())
        + "]";
  }
}
