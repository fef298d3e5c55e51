// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.Code;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.java.misc.MetadataUtils;
import org.apache.rocketmq.shaded.com.google.protobuf.ProtocolMessageEnum;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that the class path has a rocketmq-client-java whose protocol classes can be used. */
public final class RocketClientJarCheck {
  private static final Logger log = LoggerFactory.getLogger(RocketClientJarCheck.class);
  private static final Pattern VERSION_PATTERN = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\b.*");

  /**
   * The versions of rocketmq-client-java that Bowline was tested with. The transport uses internal
   * classes of that library, which any other version may change.
   */
  private static final List<String> TESTED_VERSIONS = List.of("5.2.0", "5.2.2");

  private static final String VERSION_ADVICE =
      "Use org.apache.rocketmq:rocketmq-client-java "
          + String.join(" or ", TESTED_VERSIONS)
          + "; the dependency tree shows which dependency selects another version";

  private RocketClientJarCheck() {}

  /**
   * Throws REFUSED if the class path has no usable client, and warns about a version that was not
   * tested.
   */
  public static void requireCompatible() {
    checkVersion(String.valueOf(MetadataUtils.getVersion())).ifPresent(log::warn);
    if (!usesShadedProtocolClasses()) {
      throw new TransportException(
          Verdict.REFUSED,
          "RocketMQ's client cannot start: org.apache.rocketmq:rocketmq-proto is before"
              + " rocketmq-client-java on the class path, and replaces its classes. Exclude"
              + " rocketmq-proto, or declare Bowline before the dependency that brings it");
    }
  }

  /** Returns the warning for an untested version. A repackaged jar may not know its version. */
  static Optional<String> checkVersion(String version) {
    Matcher parts = VERSION_PATTERN.matcher(version);
    if (parts.matches() && (!parts.group(1).equals("5") || Integer.parseInt(parts.group(2)) < 2)) {
      throw new TransportException(
          Verdict.REFUSED,
          "RocketMQ's client cannot start: the class path has version "
              + version
              + ". "
              + VERSION_ADVICE);
    }
    if (TESTED_VERSIONS.contains(version)) {
      return Optional.empty();
    }
    return Optional.of(
        "Bowline uses internal classes of RocketMQ's client, and was not tested with %s on the class path. %s"
            .formatted(
                parts.matches() ? "version " + version : "the unknown version", VERSION_ADVICE));
  }

  /** The error for a jar that lacks a class or a method. */
  public static TransportException incompatibleJarFailure(LinkageError cause) {
    return new TransportException(
        Verdict.REFUSED, "RocketMQ's client cannot start: " + cause + ". " + VERSION_ADVICE, cause);
  }

  /**
   * Whether the protocol classes come from rocketmq-client-java, with its shaded Protobuf. The jar
   * rocketmq-proto has classes of the same names for another Protobuf.
   */
  private static boolean usesShadedProtocolClasses() {
    try {
      return ProtocolMessageEnum.class.isAssignableFrom(Code.class);
    } catch (NoClassDefFoundError _) {
      return false;
    }
  }
}
