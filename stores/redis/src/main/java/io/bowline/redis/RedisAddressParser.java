// SPDX-License-Identifier: Apache-2.0
package io.bowline.redis;

import io.bowline.engine.SettingTextCleaner;
import io.lettuce.core.RedisURI;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Parses addresses of Redis, and keeps their passwords out of errors. */
final class RedisAddressParser {
  /** Matches a host name or an IPv6 address. */
  private static final Pattern VALID_HOST =
      Pattern.compile(
          "[^:@&;=]+|\\[?[\\p{XDigit}.]*:[\\p{XDigit}.]*:[\\p{XDigit}:.]*(?:%[\\w.-]+)?]?");

  /**
   * Matches a login with an unescaped character that ends the host part, so that the start of the
   * login would be taken for the host.
   */
  private static final Pattern UNESCAPED_LOGIN = Pattern.compile("://[^/?#@]+[/?#][^=@]*@");

  /**
   * Matches a login that seems to end early, since a fragment or a setting's name has an {@code @}.
   */
  private static final Pattern SECOND_END_OF_LOGIN =
      Pattern.compile("://[^/?#]*@[^/?#:@]*(?=[/?#]).*(?:#|[?&][^=&@]*(?=@)).*@");

  /**
   * Matches an address with several hosts. Its groups are the scheme with the login, the
   * comma-separated hosts, and the rest.
   */
  private static final Pattern MULTI_HOST_ADDRESS =
      Pattern.compile("(rediss?://(?:[^/?#]*@)?)([^/?#@,]*,[^/?#@]*)((?:[/?#].*)?)");

  /**
   * Matches an address whose host has an underscore. Its groups are the scheme with the login, the
   * host, and the rest.
   */
  private static final Pattern UNDERSCORE_IN_HOST =
      Pattern.compile("(rediss?://(?:[^/?#]*@)?)([a-zA-Z0-9.-]*_[\\w.-]*)((?::\\d+)?(?:[/?#].*)?)");

  private RedisAddressParser() {}

  /**
   * One URI, or one for each node that the address of a cluster lists.
   *
   * @throws IllegalArgumentException if the address is invalid
   */
  static List<RedisURI> parse(String rawAddress) {
    String address = SettingTextCleaner.cleanAddress(rawAddress);
    if (address.contains("\n") || address.contains("\r")) {
      throw new IllegalArgumentException(
          "The address of Redis cannot be read: it has a line break. Does a variable with its"
              + " password or host end with one?");
    }
    if (SettingTextCleaner.hasPasswordInPlaceOfHost(address)
        || SECOND_END_OF_LOGIN.matcher(address).find()) {
      throw malformedAddressError();
    }
    Matcher several = MULTI_HOST_ADDRESS.matcher(address);
    if (!several.matches()) {
      return List.of(parseUri(address));
    }
    List<String> hosts = List.of(several.group(2).split(",", -1));
    if (hosts.contains("")) {
      throw malformedAddressError();
    }
    List<RedisURI> nodes =
        hosts.stream().map(host -> parseUri(several.group(1) + host + several.group(3))).toList();
    if (nodes.getFirst().getDatabase() != 0) {
      throw new IllegalArgumentException(
          "The address of Redis lists the nodes of a cluster and selects a database, but a cluster"
              + " has only database 0: remove the number from the address");
    }
    return nodes;
  }

  /** To {@link java.net.URI}, a name with an underscore is no host, and has no port. */
  private static RedisURI parseUri(String address) {
    Matcher parts = UNDERSCORE_IN_HOST.matcher(address);
    if (!parts.matches()) {
      return parseStandardUri(address);
    }
    RedisURI uri = parseStandardUri(parts.group(1) + "host" + parts.group(3));
    uri.setHost(parts.group(2));
    return uri;
  }

  private static RedisURI parseStandardUri(String address) {
    RedisURI uri;
    try {
      uri = RedisURI.create(address);
    } catch (IllegalArgumentException | IllegalStateException _) {
      throw malformedAddressError();
    }
    // Lettuce takes for the host what it cannot parse, and names the host in errors and logs.
    boolean hostsAreValid =
        Stream.concat(Stream.of(uri), uri.getSentinels().stream())
            .map(RedisURI::getHost)
            .allMatch(host -> host == null || VALID_HOST.matcher(host).matches());
    if (!hostsAreValid || UNESCAPED_LOGIN.matcher(address).find()) {
      throw malformedAddressError();
    }
    uri.setTimeout(RedisAccess.ANSWER_WITHIN);
    // Otherwise a sentinel that hangs is given a minute before the next one is asked.
    uri.getSentinels().forEach(sentinel -> sentinel.setTimeout(RedisAccess.ANSWER_WITHIN));
    return uri;
  }

  /**
   * Creates the error for a malformed address. The address and the cause are left out, since they
   * may contain a password.
   */
  private static IllegalArgumentException malformedAddressError() {
    return new IllegalArgumentException(
        "The address of Redis cannot be read: it should be like redis://host:6379 or"
            + " rediss://user:password@host:6379/0, with / ? # @ % in the password"
            + " percent-encoded");
  }
}
