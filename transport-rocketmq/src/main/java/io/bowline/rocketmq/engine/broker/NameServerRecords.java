// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.util.List;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.header.namesrv.PutKVConfigRequestHeader;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Values that name servers store for topics. Name servers do not copy them to each other. */
final class NameServerRecords {
  private static final Logger log = LoggerFactory.getLogger(NameServerRecords.class);

  private NameServerRecords() {}

  /** The value at one name server; empty text if it has none. */
  static String read(DefaultMQAdminExt admin, String namespace, String topic) throws Exception {
    return RocketBrokerLookup.lookUpOptional(
            ResponseCode.QUERY_NOT_FOUND,
            () ->
                RocketBrokerLookup.internalApi(admin)
                    .getKVConfigValue(namespace, topic, RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS))
        .orElse("");
  }

  /** Writes the record to each name server that answers; at least one must. */
  static void write(DefaultMQAdminExt admin, String namespace, String topic, String value)
      throws Exception {
    MQClientAPIImpl api = RocketBrokerLookup.internalApi(admin);
    List<String> servers = api.getNameServerAddressList();
    TransportException last = null;
    int written = 0;
    for (String server : servers) {
      try {
        writeToServer(api, server, namespace, topic, value);
        written++;
      } catch (RemotingException | TransportException e) {
        last =
            new TransportException(
                Verdict.UNKNOWN, "Name server " + server + " did not accept the record: " + e, e);
        log.warn(
            "Name server {} lacks the record {} of topic {}: {}. Ensure the topic again when the"
                + " name server is back",
            server,
            namespace,
            topic,
            e.toString());
      }
    }
    if (written == 0 && last != null) {
      throw last;
    }
  }

  private static void writeToServer(
      MQClientAPIImpl api, String server, String namespace, String topic, String value)
      throws RemotingException, InterruptedException {
    PutKVConfigRequestHeader header = new PutKVConfigRequestHeader();
    header.setNamespace(namespace);
    header.setKey(topic);
    header.setValue(value);
    RemotingCommand answer =
        api.getRemotingClient()
            .invokeSync(
                server,
                RemotingCommand.createRequestCommand(RequestCode.PUT_KV_CONFIG, header),
                RocketBrokerLookup.REQUEST_TIMEOUT_MILLIS);
    if (answer.getCode() != ResponseCode.SUCCESS) {
      throw new TransportException(
          Verdict.REFUSED, "answer " + answer.getCode() + " " + answer.getRemark());
    }
  }
}
