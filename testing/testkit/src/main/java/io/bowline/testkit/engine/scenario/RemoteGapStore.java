// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;

/**
 * A gap store that forwards its calls over a socket to the {@link GapStoreServer} of another
 * process. Thread-safe.
 */
final class RemoteGapStore implements GapStore, AutoCloseable {
  private final Socket socket;
  private final DataInputStream in;
  private final DataOutputStream out;

  /** Connects to the gap store that another process serves on this loopback port. */
  RemoteGapStore(int port) {
    try {
      socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setTcpNoDelay(true);
      in = new DataInputStream(socket.getInputStream());
      out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    } catch (IOException e) {
      throw new UncheckedIOException("Reaching the store on port " + port, e);
    }
  }

  @Override
  public synchronized Claim claim(GroupLane lane) {
    try {
      writeRequestHeader(GapStoreServer.CLAIM_REQUEST, lane);
      out.flush();
      return new Claim(lane, in.readLong(), ChainStateStreamCodec.read(in));
    } catch (IOException e) {
      throw new UncheckedIOException("Claiming " + lane, e);
    }
  }

  @Override
  public synchronized boolean save(Claim claim, List<ChainState> changedChains) {
    try {
      writeRequestHeader(GapStoreServer.SAVE_REQUEST, claim.lane());
      out.writeLong(claim.number());
      ChainStateStreamCodec.write(out, changedChains);
      out.flush();
      return in.readBoolean();
    } catch (IOException e) {
      throw new UncheckedIOException("Saving " + claim.lane(), e);
    }
  }

  private void writeRequestHeader(int operation, GroupLane lane) throws IOException {
    out.writeInt(operation);
    out.writeUTF(lane.topic());
    out.writeUTF(lane.group());
    out.writeInt(lane.lane());
  }

  @Override
  public Map<Integer, List<ChainState>> read(String topic, String group) {
    throw new UnsupportedOperationException("Services do not read " + topic + " of " + group);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
