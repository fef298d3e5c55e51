// SPDX-License-Identifier: Apache-2.0
package io.bowline.transport;

import io.bowline.engine.CheckReturnValue;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A login to a broker that may change while the service runs, as {@code
 * Bowline.Builder.credentials} supplies it. Immutable; prints without its secrets.
 */
public final class Credentials {
  private final String user;
  private final String password;
  private final @Nullable String token;
  private final @Nullable Instant expiry;

  private Credentials(
      String user, String password, @Nullable String token, @Nullable Instant expiry) {
    this.user = Objects.requireNonNull(user, "The user of credentials is null");
    this.password = Objects.requireNonNull(password, "The password of credentials is null");
    this.token = token;
    this.expiry = expiry;
  }

  /**
   * A user and a password. On RocketMQ they are the access key and the secret key.
   *
   * @throws NullPointerException if either is null
   */
  public static Credentials of(String user, String password) {
    return new Credentials(user, password, null, null);
  }

  /** A copy with the security token that belongs to temporary keys on RocketMQ. */
  @CheckReturnValue
  public Credentials token(String token) {
    return new Credentials(user, password, Objects.requireNonNull(token, "token"), expiry);
  }

  /** The security token, if there is one. A secret. */
  public Optional<String> token() {
    return Optional.ofNullable(token);
  }

  /**
   * A copy that is valid until this time. Where the broker would end an open connection then, the
   * transport asks for new credentials before.
   */
  @CheckReturnValue
  public Credentials expiry(Instant expiry) {
    return new Credentials(user, password, token, Objects.requireNonNull(expiry, "expiry"));
  }

  /** When the credentials expire, if that is known. */
  public Optional<Instant> expiry() {
    return Optional.ofNullable(expiry);
  }

  /** The user. */
  public String user() {
    return user;
  }

  /** The password. A secret. */
  public String password() {
    return password;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Credentials that
        && user.equals(that.user)
        && password.equals(that.password)
        && Objects.equals(token, that.token)
        && Objects.equals(expiry, that.expiry);
  }

  @Override
  public int hashCode() {
    return Objects.hash(user, expiry);
  }

  /** The user and the expiry, without password and token. */
  @Override
  public String toString() {
    return "Credentials[" + user + (expiry == null ? "" : ", until " + expiry) + "]";
  }
}
