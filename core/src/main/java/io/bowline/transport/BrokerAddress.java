// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.engine.SettingTextCleaner;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A broker's address: {@code
 * scheme://[user[:password]@]host[:port][,host[:port]…][/path][?name=value [&name=value…]]}.
 * Reserved characters inside a part are percent-encoded. Immutable; prints without the password and
 * without the query's values.
 */
public final class BrokerAddress {
  /** A name or an address, IPv6 in brackets, and perhaps a port. */
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("(?:\\[[^\\]]+\\]|[^:\\[\\]&;=%]+)(?::([0-9]{1,9}))?");

  private static final Pattern COMMA = Pattern.compile("[\\s\\h]*,[\\s\\h]*");

  // Errors show scheme, hosts, path and the names of settings. So an address is refused if a typing
  // error has moved a login or a setting into one of them.
  private static final Pattern SCHEME = Pattern.compile("[\\w+.-]+");
  private static final Pattern SETTING_IN_PATH = Pattern.compile("[&;][\\w.-]+=");
  private static final Pattern FORBIDDEN_IN_SETTING_NAME = Pattern.compile("[:=]");

  private static final String PERCENT_ENCODING_HINT =
      "one of / ? # @ : % , in user or password is not percent-encoded";

  private final String scheme;
  private final List<String> hosts;
  private final @Nullable String user;
  private final @Nullable String password;
  private final PathAndQuery pathAndQuery;
  private final @Nullable CredentialsFetcher suppliedCredentials;

  private record PathAndQuery(String path, Map<String, String> query) {}

  private BrokerAddress(
      String scheme, String credentials, List<String> hosts, PathAndQuery pathAndQuery) {
    this.scheme = scheme;
    this.hosts = List.copyOf(hosts);
    int colon = credentials.indexOf(':');
    this.user = credentials.isEmpty() ? null : percentDecode(textBefore(credentials, colon));
    this.password = colon < 0 ? null : percentDecode(credentials.substring(colon + 1));
    this.pathAndQuery = pathAndQuery;
    this.suppliedCredentials = null;
  }

  /** A copy whose login comes from a supplier. */
  BrokerAddress(BrokerAddress original, CredentialsFetcher suppliedCredentials) {
    this.scheme = original.scheme;
    this.hosts = original.hosts;
    this.user = null;
    this.password = null;
    this.pathAndQuery = original.pathAndQuery;
    this.suppliedCredentials = suppliedCredentials;
  }

  /**
   * Reads an address. Blanks and a pair of quotes around it are ignored.
   *
   * @throws IllegalArgumentException if it has no scheme or no host, a port is none, or reserved
   *     characters are not percent-encoded; shows the form it should have, and nothing of the text
   */
  public static BrokerAddress parse(String text) {
    if (text == null) {
      throw malformedAddressError("it is null, is its setting missing?");
    }
    return parseCleanText(SettingTextCleaner.cleanAddress(text));
  }

  private static BrokerAddress parseCleanText(String text) {
    if (text.isEmpty()) {
      throw malformedAddressError("it is empty, is its setting missing?");
    }
    int schemeEnd = text.indexOf("://");
    if (schemeEnd < 1 || !SCHEME.matcher(text.substring(0, schemeEnd)).matches()) {
      throw malformedAddressError(AddressTypoDetector.describeMissingScheme(text));
    }
    String scheme = text.substring(0, schemeEnd);
    String afterScheme = text.substring(schemeEnd + 3);
    int question = afterScheme.indexOf('?');
    String place = textBefore(afterScheme, question);
    String query = question < 0 ? "" : afterScheme.substring(question + 1);
    int slash = place.indexOf('/');
    String authority = textBefore(place, slash);
    String path = slash < 0 ? "" : place.substring(slash + 1);
    if (path.indexOf('@') >= 0 || SettingTextCleaner.hasPasswordInPlaceOfHost(text)) {
      throw malformedAddressError(PERCENT_ENCODING_HINT);
    }
    if (authority.endsWith(":") && path.startsWith("/")) {
      throw malformedAddressError(
          "it has a second ://: write the scheme only once, before all hosts");
    }
    if (SETTING_IN_PATH.matcher(path).find()) {
      throw malformedAddressError("the first setting does not follow a ?");
    }
    int at = authority.lastIndexOf('@');
    List<String> hosts = parseHosts(scheme, authority.substring(at + 1));
    String credentials = at < 0 ? "" : authority.substring(0, at);
    return new BrokerAddress(
        scheme, credentials, hosts, new PathAndQuery(percentDecode(path), parseQuery(query)));
  }

  private static List<String> parseHosts(String scheme, String commaSeparatedHosts) {
    List<String> hosts = new ArrayList<>();
    for (String host : COMMA.split(commaSeparatedHosts.trim(), -1)) {
      // A broker in memory has a name instead of a host.
      Optional<String> mistake =
          scheme.equals("memory") ? Optional.empty() : AddressTypoDetector.findHostMistake(host);
      if (mistake.isPresent()) {
        throw malformedAddressError(mistake.get());
      }
      hosts.add(requireValidHost(host));
    }
    return hosts;
  }

  private static String requireValidHost(String host) {
    Matcher parts = HOST_AND_PORT.matcher(host);
    if (host.isEmpty() || host.matches(":[^:]*")) {
      throw malformedAddressError("a host is missing");
    }
    if (!parts.matches()) {
      String cause =
          host.matches("[\\w.-]+:[^:&=]*")
              ? "a port is not a number"
              : "the host and port are invalid (an IPv6 address needs brackets)";
      throw malformedAddressError(cause + "; or " + PERCENT_ENCODING_HINT);
    }
    String port = parts.group(1);
    if (port != null && (Integer.parseInt(port) < 1 || Integer.parseInt(port) > 65_535)) {
      throw malformedAddressError("a port is not from 1 to 65535");
    }
    return host;
  }

  private static Map<String, String> parseQuery(String query) {
    Map<String, String> found = new LinkedHashMap<>();
    for (String pair : query.split("&", -1)) {
      if (pair.isBlank()) {
        continue;
      }
      if (pair.startsWith("amp;")) {
        throw malformedAddressError("it has &amp; where & separates settings");
      }
      int equals = pair.indexOf('=');
      if (textBefore(pair, equals).indexOf('@') >= 0) {
        throw malformedAddressError(PERCENT_ENCODING_HINT);
      }
      String name = percentDecode(textBefore(pair, equals).strip());
      if (FORBIDDEN_IN_SETTING_NAME.matcher(name).find()) {
        throw malformedAddressError("a setting is not written as name=value");
      }
      found.put(name, equals < 0 ? "" : percentDecode(pair.substring(equals + 1)));
    }
    return Collections.unmodifiableMap(found);
  }

  /** The scheme in lower case: {@code kafka}. */
  public String scheme() {
    return scheme;
  }

  /** The hosts as {@code host:port}, each with this port where the address names none. */
  public List<String> hosts(int defaultPort) {
    return hosts.stream().map(host -> hasPort(host) ? host : host + ":" + defaultPort).toList();
  }

  /** The user, if the address names one. */
  public Optional<String> user() {
    return Optional.ofNullable(user);
  }

  /** The password, if the address holds one. A secret. */
  public Optional<String> password() {
    return Optional.ofNullable(password);
  }

  Optional<CredentialsFetcher> suppliedCredentials() {
    return Optional.ofNullable(suppliedCredentials);
  }

  /** What stands after the first slash, decoded; empty if nothing does. */
  public String path() {
    return pathAndQuery.path;
  }

  /** The query's names and values, decoded. Values may be secrets. */
  public Map<String, String> query() {
    return pathAndQuery.query;
  }

  /** The address for people: scheme, user, hosts and path, without password and query. */
  @Override
  public String toString() {
    String login = user == null ? "" : user + (password == null ? "" : ":");
    // Also the colon between user and password may have been percent-encoded.
    String who = user == null ? "" : login.replaceFirst("(?s):.*", ":***") + "@";
    String path = pathAndQuery.path.isEmpty() ? "" : "/" + pathAndQuery.path;
    return scheme + "://" + who + String.join(",", hosts) + path;
  }

  private static boolean hasPort(String host) {
    return host.lastIndexOf(':') > host.lastIndexOf(']');
  }

  private static String textBefore(String text, int end) {
    return end < 0 ? text : text.substring(0, end);
  }

  private static String percentDecode(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException _) {
      throw malformedAddressError(
          "a % is not followed by two hexadecimal digits: write %25 for % itself");
    }
  }

  /**
   * Creates the error for a malformed address. It does not show the address, since that may hold a
   * password.
   */
  private static IllegalArgumentException malformedAddressError(String why) {
    return new IllegalArgumentException(
        "Not a broker address, "
            + why
            + "; expected scheme://host:port, such as"
            + " kafka://localhost:9092, rabbitmq://user:password@localhost:5672/vhost or"
            + " rocketmq://localhost:8081");
  }
}
