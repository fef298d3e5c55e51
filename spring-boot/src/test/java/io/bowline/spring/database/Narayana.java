// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.database;

import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.narayana.NarayanaTransactionIntegration;
import jakarta.transaction.TransactionManager;
import java.sql.SQLException;
import java.util.List;

/** Jakarta transactions as Quarkus has them: by Narayana, with Agroal's connection pool. */
public final class Narayana {
  public static final TransactionManager MANAGER = start();

  private Narayana() {}

  private static TransactionManager start() {
    for (String store : List.of("", "communicationStore.", "stateStore.")) {
      System.setProperty(
          "ObjectStoreEnvironmentBean." + store + "objectStoreDir", "target/narayana");
    }
    // Each of these would open a port.
    System.setProperty("CoordinatorEnvironmentBean.transactionStatusManagerEnable", "false");
    System.setProperty(
        "CoreEnvironmentBean.processImplementationClassName",
        "com.arjuna.ats.internal.arjuna.utils.UuidProcessId");
    System.setProperty("CoreEnvironmentBean.nodeIdentifier", "tests");
    System.setProperty("CoordinatorEnvironmentBean.defaultTimeout", "600");
    return com.arjuna.ats.jta.TransactionManager.transactionManager();
  }

  /**
   * A pool whose connections join the transactions of {@link #MANAGER}; the caller closes it.
   *
   * @param provider the class of a driver or of an XA data source
   */
  public static AgroalDataSource pool(String address, String provider) throws SQLException {
    return pool(address, provider, true);
  }

  static AgroalDataSource pool(String address, String provider, boolean autoCommit)
      throws SQLException {
    return AgroalDataSource.from(
        new AgroalDataSourceConfigurationSupplier()
            .connectionPoolConfiguration(pool ->
                pool.maxSize(10)
                    .transactionIntegration(
                        new NarayanaTransactionIntegration(
                            MANAGER, new TransactionSynchronizationRegistryImple()))
                    .connectionFactoryConfiguration(factory ->
                        factory
                            .jdbcUrl(address)
                            .autoCommit(autoCommit)
                            .connectionProviderClassName(provider))));
  }
}
