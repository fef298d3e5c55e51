// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import io.bowline.cli.terminal.Terminal;
import io.bowline.cli.terminal.WrongUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options of a command that reads any number of stores besides a broker. */
public final class MultiStoreOptions implements CloseableStoreOptions {
  @Option(
      names = "--store",
      paramLabel = "STORE",
      description = "A database (jdbc:…, mongodb://…) or a Redis (redis://…); may be repeated.")
  private List<String> storeAddresses = new ArrayList<>();

  @Option(
      names = "--store-user",
      paramLabel = "USER",
      description = "The user of the first store, if it is a database; repeat it for the next.")
  private List<String> users = new ArrayList<>();

  @Option(
      names = "--store-password-file",
      paramLabel = "FILE",
      description =
          "A file with the password of the first store, or set "
              + Terminal.STORE_PASSWORD_VARIABLE
              + "; repeat it for the next.")
  private List<Path> passwordFiles = new ArrayList<>();

  private final List<StoreConnector> connectorsToClose = new ArrayList<>();

  public boolean isEmpty() {
    return storeAddresses.isEmpty();
  }

  /**
   * Creates a connector for each store and checks its address, without connecting. The credentials
   * of one store are never sent to another.
   */
  public List<StoreConnector> createConnectors(Terminal terminal, Duration timeout) {
    if (Math.max(users.size(), passwordFiles.size()) > storeAddresses.size()) {
      throw new WrongUsage("Each --store-user and --store-password-file needs its --store");
    }
    List<StoreConnector> all = new ArrayList<>();
    for (int at = 0; at < storeAddresses.size(); at++) {
      Path file = at < passwordFiles.size() ? passwordFiles.get(at) : null;
      StoreConnector login =
          new StoreConnector(
              storeAddresses.get(at),
              users.stream().skip(at).findFirst(),
              Password.readAndRegisterSecret(
                  file, at == 0 ? Terminal.STORE_PASSWORD_VARIABLE : "", terminal),
              timeout);
      login.validateAddress();
      all.add(login);
    }
    connectorsToClose.addAll(all);
    return all;
  }

  @Override
  public void close() {
    connectorsToClose.forEach(StoreConnector::close);
  }
}
