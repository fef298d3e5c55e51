// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.transport.BrokerAddress;
import java.util.Map;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;
import org.junit.jupiter.api.Test;

final class SaslLoginSettingsTest {
  @Test
  void aPasswordWithLineBreaksReachesTheClientUnchanged() {
    String jaas =
        SaslLoginSettings.settingsForAddressLogin(
                BrokerAddress.parse("kafka://me:one%0D%0Atwo@localhost"),
                Map.of("sasl.mechanism", "PLAIN"))
            .get("sasl.jaas.config");
    JaasContext parsed =
        JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(jaas)));
    assertEquals(
        "one\r\ntwo", parsed.configurationEntries().getFirst().getOptions().get("password"));
  }
}
