// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.servers;

import io.bowline.testkit.servers.BrokerServer;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One server for this JVM, found or started on first use. Thread-safe. */
public final class SharedServerProvider {

  private final String name;
  private final String addressPrefix;
  private final Supplier<Optional<BrokerServer>> containerStarter;
  private final Supplier<BrokerServer> localStarter;
  private @Nullable BrokerServer server;

  /**
   * Prepares a shared server whose name is also the scheme of its addresses, as in {@code
   * kafka://}.
   */
  public SharedServerProvider(
      String name,
      Supplier<Optional<BrokerServer>> containerStarter,
      Supplier<BrokerServer> localStarter) {
    this(name, name + "://", containerStarter, localStarter);
  }

  /**
   * Prepares a shared server without starting it.
   *
   * @param addressPrefix the beginning of its addresses
   */
  public SharedServerProvider(
      String name,
      String addressPrefix,
      Supplier<Optional<BrokerServer>> containerStarter,
      Supplier<BrokerServer> localStarter) {
    this.name = name;
    this.addressPrefix = addressPrefix;
    this.containerStarter = containerStarter;
    this.localStarter = localStarter;
  }

  public synchronized BrokerServer getOrStart() {
    if (server == null) {
      server = findConfiguredServer().or(this::startContainerIfAllowed).orElseGet(localStarter);
      // A given address may hold the password of a real server.
      String place = server instanceof ExternalServer ? "" : ", at " + server.address();
      System.out.printf("[bowline] %s: %s%s%n", name, server.origin(), place);
    }
    return server;
  }

  private Optional<BrokerServer> startContainerIfAllowed() {
    String allowed = readSetting("bowline.containers").orElse("true");
    return switch (allowed.toLowerCase(Locale.ROOT)) {
      case "true" -> containerStarter.get();
      case "false" -> Optional.empty();
      default ->
          throw new IllegalArgumentException(
              "bowline.containers (or BOWLINE_CONTAINERS) must be true or false, not " + allowed);
    };
  }

  private Optional<BrokerServer> findConfiguredServer() {
    String property = "bowline." + name + ".address";
    return readSetting(property).map(address -> toExternalServer(address, property));
  }

  private static Optional<String> readSetting(String property) {
    String variable = property.replace('.', '_').toUpperCase(Locale.ROOT);
    return Optional.ofNullable(System.getProperty(property))
        .or(() -> Optional.ofNullable(System.getenv(variable)))
        .filter(value -> !value.isBlank());
  }

  private BrokerServer toExternalServer(String address, String property) {
    if (!address.startsWith(addressPrefix)) {
      throw new IllegalArgumentException(
          "%s (or its environment variable) must start with %s".formatted(property, addressPrefix));
    }
    return new ExternalServer(address);
  }
}
