// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.connect;

import apache.rocketmq.v2.AckMessageRequest;
import apache.rocketmq.v2.AckMessageResponse;
import apache.rocketmq.v2.ChangeInvisibleDurationRequest;
import apache.rocketmq.v2.ChangeInvisibleDurationResponse;
import apache.rocketmq.v2.Code;
import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.HeartbeatResponse;
import apache.rocketmq.v2.MessagingServiceGrpc;
import apache.rocketmq.v2.NotifyClientTerminationRequest;
import apache.rocketmq.v2.NotifyClientTerminationResponse;
import apache.rocketmq.v2.QueryRouteRequest;
import apache.rocketmq.v2.QueryRouteResponse;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.ReceiveMessageResponse;
import apache.rocketmq.v2.SendMessageRequest;
import apache.rocketmq.v2.SendMessageResponse;
import apache.rocketmq.v2.SendResultEntry;
import apache.rocketmq.v2.Status;
import java.util.List;
import java.util.function.Function;
import org.apache.rocketmq.shaded.io.grpc.MethodDescriptor;

/**
 * A kind of request to a proxy.
 *
 * @param statusReader finds the result of a request in its answers
 * @param <Q> the request
 * @param <A> an answer
 */
public record ProxyRpcMethod<Q, A>(
    MethodDescriptor<Q, A> method, Function<List<A>, Status> statusReader) {
  static final ProxyRpcMethod<QueryRouteRequest, QueryRouteResponse> QUERY_ROUTE =
      unaryRpc(MessagingServiceGrpc.getQueryRouteMethod(), QueryRouteResponse::getStatus);
  static final ProxyRpcMethod<HeartbeatRequest, HeartbeatResponse> HEARTBEAT =
      unaryRpc(MessagingServiceGrpc.getHeartbeatMethod(), HeartbeatResponse::getStatus);
  public static final ProxyRpcMethod<SendMessageRequest, SendMessageResponse> SEND =
      unaryRpc(MessagingServiceGrpc.getSendMessageMethod(), ProxyRpcMethod::statusOfSend);
  public static final ProxyRpcMethod<AckMessageRequest, AckMessageResponse> ACKNOWLEDGE =
      unaryRpc(MessagingServiceGrpc.getAckMessageMethod(), AckMessageResponse::getStatus);
  public static final ProxyRpcMethod<
          ChangeInvisibleDurationRequest, ChangeInvisibleDurationResponse>
      CHANGE_INVISIBLE_DURATION =
          unaryRpc(
              MessagingServiceGrpc.getChangeInvisibleDurationMethod(),
              ChangeInvisibleDurationResponse::getStatus);
  static final ProxyRpcMethod<NotifyClientTerminationRequest, NotifyClientTerminationResponse>
      NOTIFY_CLIENT_TERMINATION =
          unaryRpc(
              MessagingServiceGrpc.getNotifyClientTerminationMethod(),
              NotifyClientTerminationResponse::getStatus);

  public static final ProxyRpcMethod<ReceiveMessageRequest, ReceiveMessageResponse> RECEIVE =
      new ProxyRpcMethod<>(
          MessagingServiceGrpc.getReceiveMessageMethod(), ProxyRpcMethod::statusOfReceive);

  private static final Status MISSING_STATUS =
      Status.newBuilder()
          .setCode(Code.INTERNAL_SERVER_ERROR)
          .setMessage("the proxy's answer has no result")
          .build();

  private static <Q, A> ProxyRpcMethod<Q, A> unaryRpc(
      MethodDescriptor<Q, A> method, Function<A, Status> status) {
    return new ProxyRpcMethod<>(
        method, answers -> answers.stream().findFirst().map(status).orElse(MISSING_STATUS));
  }

  /** A send is confirmed only if both the request and its one message are OK. */
  private static Status statusOfSend(SendMessageResponse answer) {
    Status status =
        answer.getEntriesList().stream()
            .map(SendResultEntry::getStatus)
            .filter(each -> each.getCode() != Code.OK)
            .findFirst()
            .orElse(answer.getStatus());
    boolean empty = status.getCode() == Code.OK && answer.getEntriesCount() != 1;
    return empty || status.getCode() == Code.MULTIPLE_RESULTS ? MISSING_STATUS : status;
  }

  private static Status statusOfReceive(List<ReceiveMessageResponse> answers) {
    return answers.stream()
        .filter(ReceiveMessageResponse::hasStatus)
        .map(ReceiveMessageResponse::getStatus)
        .reduce(MISSING_STATUS, (_, later) -> later);
  }
}
