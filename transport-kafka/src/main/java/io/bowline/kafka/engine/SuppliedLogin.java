// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine;

import io.bowline.transport.Credentials;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.jspecify.annotations.Nullable;

/**
 * Answers each PLAIN or SCRAM login of one client, and each re-authentication, from the supplier of
 * credentials. Thread-safe.
 */
public final class SuppliedLogin implements AuthenticateCallbackHandler {
  /** The client setting that passes the supplier to this plug-in. */
  private static final String SUPPLIER_SETTING = "bowline.credentials";

  private record CredentialsSource(Supplier<Credentials> credentials) {}

  private volatile @Nullable CredentialsSource credentialsSource;

  /**
   * The credentials whose user name was last sent. SCRAM asks for the password a round trip after
   * the name, and the two must match.
   */
  private volatile @Nullable Credentials loginCredentials;

  /** The settings that make a client log in with these credentials. */
  public static Map<String, Object> toClientSettings(Supplier<Credentials> credentials) {
    return Map.of(
        SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS,
        SuppliedLogin.class,
        SUPPLIER_SETTING,
        new CredentialsSource(credentials));
  }

  @Override
  public void configure(
      Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {
    credentialsSource = (CredentialsSource) settings.get(SUPPLIER_SETTING);
  }

  @Override
  public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback name) {
        Credentials current = Objects.requireNonNull(credentialsSource).credentials.get();
        loginCredentials = current;
        name.setName(current.user());
      } else if (callback instanceof PasswordCallback password) {
        password.setPassword(Objects.requireNonNull(loginCredentials).password().toCharArray());
      } else {
        throw new UnsupportedCallbackException(callback); // SCRAM's extensions are optional
      }
    }
  }

  @Override
  public void close() {
    // There is nothing to close: the supplier of credentials belongs to the application.
  }
}
