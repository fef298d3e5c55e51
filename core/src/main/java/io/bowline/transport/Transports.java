// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.ContextClassLoaderSwitch;
import io.bowline.transport.engine.SlowJvmConnectRetrier;
import io.bowline.transport.engine.WrongBrokerKindDetector;
import java.lang.module.ModuleDescriptor.Exports;
import java.util.Locale;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;

/** Finds the transport for an address. */
public final class Transports {
  private static final Map<String, String> ARTIFACTS_BY_SCHEME =
      Map.of(
          "amqp", "io.bowline:bowline-transport-rabbitmq",
          "amqps", "io.bowline:bowline-transport-rabbitmq",
          "kafka", "io.bowline:bowline-transport-kafka",
          "memory", "io.bowline:bowline-transport-memory",
          "rabbitmq", "io.bowline:bowline-transport-rabbitmq",
          "rocketmq", "io.bowline:bowline-transport-rocketmq");

  private static final Set<String> KAFKA_SECURITY_PROTOCOLS =
      Set.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  private static final String FAT_JAR_ADVICE =
      ". If a fat jar has it already, merge the files in META-INF/services, with"
          + " ServicesResourceTransformer in Maven or mergeServiceFiles() in Gradle";

  private static final SlowJvmConnectRetrier SLOW_JVM_START_RETRIER = new SlowJvmConnectRetrier();

  static {
    // A build tool leaves a transport on the class path if no module requires it.
    Module core = Transports.class.getModule();
    ClassLoader loader = core.getClassLoader();
    if (core.isNamed() && loader != null) {
      core.getDescriptor().exports().stream()
          .filter(Exports::isQualified)
          .forEach(shared -> core.addExports(shared.source(), loader.getUnnamedModule()));
    }
  }

  private Transports() {}

  /**
   * Connects to the broker at the address of the config.
   *
   * @throws IllegalArgumentException if no transport on the class path has the scheme of the
   *     address; the message names the missing artifact
   * @throws TransportException as {@link TransportProvider#open} does
   */
  public static Transport open(TransportConfig config) {
    return ContextClassLoaderSwitch.runWithLoaderOf(Transports.class, () -> findAndOpen(config));
  }

  private static Transport findAndOpen(TransportConfig config) {
    Map<String, TransportProvider> found = new TreeMap<>();
    for (TransportProvider provider : ServiceLoader.load(TransportProvider.class)) {
      found.putIfAbsent(provider.scheme(), provider);
    }
    String scheme = config.address().scheme();
    TransportProvider provider =
        found.getOrDefault(scheme, scheme.equals("amqp") ? found.get("rabbitmq") : null);
    if (provider == null) {
      throw new IllegalArgumentException(describeMissingTransport(scheme, found));
    }
    if (config.credentials().isPresent() && !provider.acceptsCredentials()) {
      throw new IllegalArgumentException(
          "The transport for "
              + scheme
              + ":// cannot use a supplier of credentials. Put the login into the address instead");
    }
    try {
      return SLOW_JVM_START_RETRIER.connectRetryingWhileJvmStarts(
          scheme, config.connectTimeout(), () -> provider.open(config));
    } catch (TransportException failure) {
      throw probeAndAddWrongBrokerHint(
          StrayCharacterHints.addTo(failure, config), config.address());
    }
  }

  /** Adds a hint if another kind of broker answers at the address. */
  private static TransportException probeAndAddWrongBrokerHint(
      TransportException failure, BrokerAddress address) {
    return failure.verdict() != Verdict.UNKNOWN
        ? failure
        : WrongBrokerKindDetector.probeForAddressHint(address)
            .map(remark -> new TransportException(Verdict.REFUSED, remark, failure))
            .orElse(failure);
  }

  /** The kind of broker at an address, as in metrics and traces: usually the scheme. */
  public static String system(BrokerAddress address) {
    return address.scheme().startsWith("amqp") ? "rabbitmq" : address.scheme();
  }

  private static String describeMissingTransport(
      String scheme, Map<String, TransportProvider> providersByScheme) {
    String protocol = scheme.toUpperCase(Locale.ROOT);
    if (KAFKA_SECURITY_PROTOCOLS.contains(protocol)) {
      return "%s is a security protocol of Kafka, not a scheme: write kafka://host:port?security.protocol=%s"
          .formatted(protocol, protocol);
    }
    String artifact = ARTIFACTS_BY_SCHEME.get(scheme);
    String advice =
        artifact == null
            ? "known schemes are "
                + new TreeMap<>(ARTIFACTS_BY_SCHEME).keySet()
                + ", each in its own artifact"
            : "add " + artifact + " to the class path";
    return "No transport for "
        + scheme
        + ":// addresses is on the class path: "
        + advice
        + " (found there: "
        + providersByScheme.keySet()
        + ")"
        + (artifact == null ? "" : FAT_JAR_ADVICE);
  }
}
