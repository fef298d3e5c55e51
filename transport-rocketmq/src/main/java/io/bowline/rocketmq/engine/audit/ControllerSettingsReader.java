// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Fact;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** The settings of the controllers that elect masters. Queries each of them once. */
final class ControllerSettingsReader {
  private static final String UNCLEAN_ELECTION_SETTING = "enableElectUncleanMaster";

  private final DefaultMQAdminExt admin;
  private final Map<String, Fact<String>> uncleanElectionByAddress = new HashMap<>();

  ControllerSettingsReader(DefaultMQAdminExt admin) {
    this.admin = admin;
  }

  /**
   * The least safe {@code enableElectUncleanMaster} among the controllers of this broker. Each
   * controller has its own setting, and the leading one decides. A hidden value is an empty text.
   */
  Fact<String> fetchUncleanElection(Properties broker) throws Exception {
    if (!Boolean.parseBoolean(broker.getProperty("enableControllerMode"))) {
      return Fact.of("false");
    }
    String addresses = broker.getProperty("controllerAddr", "").trim();
    boolean byName = Boolean.parseBoolean(broker.getProperty("fetchControllerAddrByDnsLookup"));
    if (byName || addresses.isEmpty()) {
      return unknownSetting(
          "the broker finds its controllers by DNS, or does not name them", "<each controller>");
    }
    Fact<String> all = Fact.of("false");
    for (String address : Arrays.asList(addresses.split("\\s*;\\s*"))) {
      Fact<String> one = getOrFetchUncleanElection(address);
      if (one.value().filter(Boolean::parseBoolean).isPresent()) {
        return one;
      }
      if (all.value().isPresent() && !one.value().equals(Optional.of("false"))) {
        all = one;
      }
    }
    return all;
  }

  private Fact<String> getOrFetchUncleanElection(String address) throws Exception {
    Fact<String> known = uncleanElectionByAddress.get(address);
    if (known == null) {
      known = fetchUncleanElectionSetting(address);
      uncleanElectionByAddress.put(address, known);
    }
    return known;
  }

  private Fact<String> fetchUncleanElectionSetting(String address) throws Exception {
    try {
      Properties settings = admin.getControllerConfig(List.of(address)).get(address);
      String unclean = settings == null ? "" : settings.getProperty(UNCLEAN_ELECTION_SETTING, "");
      return Fact.of(unclean.trim().toLowerCase(Locale.ROOT));
    } catch (RemotingException _) {
      return unknownSetting("controller " + address + " cannot be reached from here", address);
    } catch (MQClientException refused) {
      String code = "code " + refused.getResponseCode();
      return unknownSetting(
          "controller " + address + " refuses to report its settings, " + code, address);
    }
  }

  private static Fact<String> unknownSetting(String why, String address) {
    return Fact.unknown(
        why,
        "see that "
            + UNCLEAN_ELECTION_SETTING
            + "=false: mqadmin getControllerConfig -a "
            + address);
  }
}
