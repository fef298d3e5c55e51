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
    "localhost/store, localhost/store?",
    "127.0.0.1:3306/shop?user=me, 127.0.0.1:3306/shop?user=me&",
    "[::1]/shop?password=why?, [::1]/shop?password=why?&",
    "localhost/shop?password=why?&requireSSL=false, localhost/shop?password=why?&",
    "db/shop?sslMode=PREFERRED&user=me, db/shop?user=me&",
    "db/shop?requireSSL=false&verifyServerCertificate=false, db/shop?"
  })
  void tlsIsPreferredOnLoopbackAndOnRequest(String typed, String rest) {
    String url = "jdbc:mariadb://" + rest + "sslMode=";
    assertEquals(
        new MySqlAddress(url + "trust", url + "disable"),
        MySqlAddress.translate("jdbc:mysql://" + typed, false));
  }

  @ParameterizedTest
  @ValueSource(strings = {"useSSL=true", "requireSSL=true&verifyServerCertificate=false"})
  void anAddressThatAsksForTlsNeverGoesWithout(String options) {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://localhost/shop?sslMode=trust", null),
        MySqlAddress.translate("jdbc:mysql://localhost/shop?" + options, false));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "localhost/shop?sslMode=VERIFY_IDENTITY",
        "localhost/shop?user=me&sslmode=verify-ca",
        "localhost/shop?sslMode=REQUIRED",
        "localhost/shop?useSSL=false",
        "localhost/shop?useSsl",
        "localhost/shop?useSSL=true&verifyServerCertificate=true",
        "localhost/shop?serverSslCert=ca.pem",
        "localhost/shop?trustCertificateKeyStoreUrl=file:ca.jks",
        "localhost/shop?trustStore=ca.jks",
        "address=(host=db)(sslMode=verify-full)/shop"
      })
  void otherSettingsForTlsStayAsTheyAre(String typed) {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://" + typed, null),
        MySqlAddress.translate("jdbc:mysql://" + typed, false));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "db/shop",
        "db/shop?useSSL=true",
        "localhost.example/shop",
        "127.0.0.1.example/shop",
        "localhost:3306,db:3306/shop"
      })
  void theCertificateOfAnotherHostIsChecked(String typed) {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://" + typed, null),
        MySqlAddress.translate("jdbc:mysql://" + typed, false));
  }

  @Test
  void aTrustStoreOfTheJvmKeepsTheCheckOfTheCertificate() {
    assertEquals(
        new MySqlAddress("jdbc:mariadb://localhost/shop", null),
        MySqlAddress.translate("jdbc:mysql://localhost/shop", true));
  }
}
