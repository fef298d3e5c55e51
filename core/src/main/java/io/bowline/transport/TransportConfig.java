// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.CheckReturnValue;
import io.bowline.engine.LogSafeText;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How to connect to a broker. Immutable.
 *
 * @param address the address, with credentials
 * @param properties settings of the broker's client by their native names, from the query of the
 *     address and from the builder; they may contain secrets and are never printed
 * @param connectTimeout the longest wait for a first answer of the broker
 * @param confirmTimeout the longest wait for the confirm of a send, which is UNKNOWN after that. It
 *     counts from the hand-over, or from the last answer to a send ahead of it
 * @param events notified about the connections
 */
public record TransportConfig(
    BrokerAddress address,
    Map<String, String> properties,
    Duration connectTimeout,
    Duration confirmTimeout,
    BrokerEvents events) {
  private static final Logger log = LoggerFactory.getLogger(TransportConfig.class);

  /** The default connect timeout: 10 s. */
  public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** The default confirm timeout: 30 s. */
  public static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(30);

  /**
   * Validates the timeouts.
   *
   * @throws IllegalArgumentException if a timeout is not positive
   */
  public TransportConfig {
    properties = withoutByteOrderMark(properties);
    requirePositive("connect timeout", connectTimeout);
    requirePositive("confirm timeout", confirmTimeout);
  }

  /** The defaults for an address, with the properties of its query. */
  public static TransportConfig of(BrokerAddress address) {
    address
        .query()
        .forEach((name, value) -> {
          if (AddressTypoDetector.valueContainsAnotherSetting(name, value)) {
            log.warn(
                "In {}, what follows the second ? is a part of the value of {}. If it is a"
                    + " setting, write & instead",
                address,
                LogSafeText.formatName(name));
          }
        });
    return new TransportConfig(
        address, address.query(), CONNECT_TIMEOUT, CONFIRM_TIMEOUT, BrokerEvents.NONE);
  }

  /** A copy with this connect timeout. */
  @CheckReturnValue
  public TransportConfig connectTimeout(Duration timeout) {
    return new TransportConfig(address, properties, timeout, confirmTimeout, events);
  }

  /** A copy with this confirm timeout. */
  @CheckReturnValue
  public TransportConfig confirmTimeout(Duration timeout) {
    return new TransportConfig(address, properties, connectTimeout, timeout, events);
  }

  /** A copy with these properties added. */
  @CheckReturnValue
  public TransportConfig properties(Map<String, String> added) {
    Map<String, String> all = new HashMap<>(properties);
    all.putAll(added);
    return new TransportConfig(address, all, connectTimeout, confirmTimeout, events);
  }

  /**
   * A copy whose login comes from this supplier.
   *
   * @throws IllegalArgumentException if the address has a login too
   */
  @CheckReturnValue
  public TransportConfig credentials(Supplier<Credentials> supplier) {
    if (address.user().isPresent()) {
      throw new IllegalArgumentException(
          "The address "
              + address
              + " has a login, and there is a supplier of credentials too. Remove one of them");
    }
    var supplied = new BrokerAddress(address, new CredentialsFetcher(supplier, address.toString()));
    return new TransportConfig(supplied, properties, connectTimeout, confirmTimeout, events);
  }

  /**
   * The supplier of the login, if the user gave one. A transport calls it for each new connection,
   * from any thread. It waits up to 2 s for the user's code, and returns the last answer if that
   * fails. While there has been no answer yet, it waits up to the connect timeout, and then throws
   * a {@link TransportException} with NOT_STORED.
   */
  public Optional<Supplier<Credentials>> credentials() {
    return address
        .suppliedCredentials()
        .map(supplied -> () -> supplied.fetchOrReuseLast(connectTimeout));
  }

  /** A copy with this listener. */
  @CheckReturnValue
  public TransportConfig events(BrokerEvents events) {
    return new TransportConfig(address, properties, connectTimeout, confirmTimeout, events);
  }

  /** The names of the properties, without their values and the password. */
  @Override
  public String toString() {
    return "TransportConfig["
        + address
        + ", properties="
        + new TreeSet<>(properties.keySet())
        + ", connectTimeout="
        + connectTimeout
        + ", confirmTimeout="
        + confirmTimeout
        + "]";
  }

  private static void requirePositive(String settingName, Duration timeout) {
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException(
          "A " + settingName + " must be positive, but was " + timeout);
    }
  }

  /**
   * Removes the byte order mark that {@link java.util.Properties#load} leaves in the first name of
   * a file, as one character or as three. That setting would otherwise be unknown, even if it is
   * the one that asks for TLS.
   */
  private static Map<String, String> withoutByteOrderMark(Map<String, String> settings) {
    Map<String, String> clean = new HashMap<>(settings);
    settings.forEach((name, value) -> {
      String plain = name.replaceFirst("^(\ufeff|\u00ef\u00bb\u00bf)", "");
      if (!plain.equals(name)) {
        clean.remove(name);
        // # and ! begin a comment.
        if (!plain.isEmpty() && !plain.startsWith("#") && !plain.startsWith("!")) {
          clean.put(plain, value);
        }
      }
    });
    return Map.copyOf(clean);
  }
}
