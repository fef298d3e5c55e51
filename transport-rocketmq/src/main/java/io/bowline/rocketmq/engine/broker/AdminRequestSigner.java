// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.broker;

import io.bowline.rocketmq.engine.connect.RocketCredentialsCache;
import io.bowline.transport.Credentials;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/** Signs each request to a broker's own port with the present credentials. Thread-safe. */
public record AdminRequestSigner(RocketCredentialsCache login) implements RPCHook {
  @Override
  public void doBeforeRequest(String address, RemotingCommand request) {
    Credentials now = login.currentCredentials();
    if (now != null) {
      SessionCredentials keys = new SessionCredentials(now.user(), now.password());
      now.token().ifPresent(keys::setSecurityToken);
      new AclClientRPCHook(keys).doBeforeRequest(address, request);
    }
  }

  @Override
  public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {
    // Answers are not signed.
  }
}
