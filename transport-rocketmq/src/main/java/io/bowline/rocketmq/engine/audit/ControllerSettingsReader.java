// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.audit;

import io.bowline.audit.Fact;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** The settings of the controllers that elect masters. Queries each of them once. */
final class ControllerSettingsReader {
  private static final String UNCLEAN_ELECTION_SETTING = "enableElectUncleanMaster";

  private final DefaultMQAdminExt admin;
  private final Map<String, Fact<Boolean>> uncleanElectionByAddress = new HashMap<>();

  ControllerSettingsReader(DefaultMQAdminExt admin) {
    this.admin = admin;
  }

  /**
   * Whether a lagging replica may become the master of a broker with these settings. Each
   * controller has its own setting, and the leading one decides.
   */
  Fact<Boolean> allowsUncleanElection(Properties broker) throws Exception {
    if (!Boolean.parseBoolean(broker.getProperty("enableControllerMode"))) {
      return Fact.of(false);
    }
    String addresses = broker.getProperty("controllerAddr", "").trim();
    boolean byName = Boolean.parseBoolean(broker.getProperty("fetchControllerAddrByDnsLookup"));
    if (byName || addresses.isEmpty()) {
      return unknownSetting(
          "the broker finds its controllers by DNS, or does not name them", "<each controller>");
    }
    Fact<Boolean> all = Fact.of(false);
    for (String address : Arrays.asList(addresses.split("\\s*;\\s*"))) {
      Fact<Boolean> one = getOrFetchUncleanElection(address);
      if (one.value().orElse(false)) {
        return one;
      }
      all = one.value().isPresent() ? all : one;
    }
    return all;
  }

  private Fact<Boolean> getOrFetchUncleanElection(String address) throws Exception {
    Fact<Boolean> known = uncleanElectionByAddress.get(address);
    if (known == null) {
      known = fetchUncleanElectionSetting(address);
      uncleanElectionByAddress.put(address, known);
    }
    return known;
  }

  private Fact<Boolean> fetchUncleanElectionSetting(String address) throws Exception {
    try {
      Properties settings = admin.getControllerConfig(List.of(address)).get(address);
      String unclean = settings == null ? null : settings.getProperty(UNCLEAN_ELECTION_SETTING);
      return unclean == null
          ? unknownSetting(
              "controller " + address + " does not report " + UNCLEAN_ELECTION_SETTING, address)
          : Fact.of(Boolean.parseBoolean(unclean));
    } catch (RemotingException away) {
      return unknownSetting("controller " + address + " cannot be reached from here", address);
    } catch (MQClientException refused) {
      String code = "code " + refused.getResponseCode();
      return unknownSetting(
          "controller " + address + " refuses to report its settings, " + code, address);
    }
  }

  private static Fact<Boolean> unknownSetting(String why, String address) {
    return Fact.unknown(
        why,
        "see that "
            + UNCLEAN_ELECTION_SETTING
            + "=false: mqadmin getControllerConfig -a "
            + address);
  }
}
