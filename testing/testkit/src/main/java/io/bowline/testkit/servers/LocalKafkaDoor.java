// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.servers;

import io.bowline.engine.Internal;

/**
 * The former name of {@link LocalKafkaListener}.
 *
 * @deprecated use {@link LocalKafkaListener}
 * @hidden
 */
@Internal
@Deprecated
public enum LocalKafkaDoor {
  TLS,
  MUTUAL_TLS,
  EXPIRED,
  UNTRUSTED,
  SASL_TLS,
  SASL_CLEAR;

  public static final String PLAIN_USER = LocalKafkaListener.PLAIN_USER;

  /** The {@code security.protocol} of this listener. */
  public String protocol() {
    return LocalKafkaListener.valueOf(name()).protocol();
  }

  /** The password of {@value #PLAIN_USER}. */
  public static String plainPassword() {
    return LocalKafkaListener.plainPassword();
  }
}
