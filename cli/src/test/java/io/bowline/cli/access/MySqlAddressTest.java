// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MySqlAddressTest {
  @ParameterizedTest
  @CsvSource({
    "db/store, db/store?",
    "db/shop?user=me, db/shop?user=me&",
    "db/shop?password=why?, db/shop?password=why?&",
    "db/shop?password=why?&requireSSL=false, db/shop?password=why?&",
    "db/shop?sslMode=PREFERRED&user=me, db/shop?user=me&",
    "db/shop?requireSSL=false&verifyServerCertificate=false, db/shop?"
  })
  void tlsIsPreferredByDefault(String typed, String rest) {
    String url = "jdbc:mariadb://" + rest + "sslMode=";
    assertEquals(
        new MySqlAddress(url + "trust", url + "disable"),
        MySqlAddress.translate("jdbc:mysql://" + typed, false));
  }

  @ParameterizedTest
  @ValueSource(strings = {"useSSL=true", "requireSSL=true&verifyServerCertificate=false"})
  void anAddressThatAsksForTlsNeverGoesWithout(String options) {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://db/shop?sslMode=trust", null),
        MySqlAddress.translate("jdbc:mysql://db/shop?" + options, false));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "db/shop?sslMode=VERIFY_IDENTITY",
        "db/shop?user=me&sslmode=verify-ca",
        "db/shop?sslMode=REQUIRED",
        "db/shop?useSSL=false",
        "db/shop?useSsl",
        "db/shop?useSSL=true&verifyServerCertificate=true",
        "db/shop?serverSslCert=ca.pem",
        "db/shop?trustCertificateKeyStoreUrl=file:ca.jks",
        "db/shop?trustStore=ca.jks",
        "address=(host=db)(sslMode=verify-full)/shop"
      })
  void otherSettingsForTlsStayAsTheyAre(String typed) {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://" + typed, null),
        MySqlAddress.translate("jdbc:mysql://" + typed, false));
  }

  @Test
  void aTrustStoreOfTheJvmKeepsTheCheckOfTheCertificate() {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://db/shop", null),
        MySqlAddress.translate("jdbc:mysql://db/shop", true));
  }
}
