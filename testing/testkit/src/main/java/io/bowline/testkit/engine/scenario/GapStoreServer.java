// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.scenario;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore;
import io.bowline.gap.GapStore.Claim;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.gap.InMemoryGapStore;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A gap store for services in other processes, in the memory of this one, so that a service which
 * is killed or paused during a call blocks no other. The client is {@link RemoteGapStore}.
 * Thread-safe.
 */
final class GapStoreServer implements AutoCloseable {
  static final int CLAIM_REQUEST = 1;
  static final int SAVE_REQUEST = 2;

  private final GapStore store = new InMemoryGapStore();
  private final ServerSocket server;
  private final Set<Socket> clientSockets = ConcurrentHashMap.newKeySet();

  /** Listens on a loopback port. */
  GapStoreServer() {
    try {
      server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException("Opening a port for a store", e);
    }
    startDaemon(this::acceptClients, "gap-store-acceptor");
  }

  private static void startDaemon(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    thread.start();
  }

  int port() {
    return server.getLocalPort();
  }

  private void acceptClients() {
    try {
      while (!server.isClosed()) {
        Socket client = server.accept();
        clientSockets.add(client);
        startDaemon(() -> serveClient(client), "gap-store-guest");
      }
    } catch (SocketException _) {
      // The store was closed, which has closed its server socket.
    } catch (IOException e) {
      throw new UncheckedIOException("Waiting for services", e);
    }
  }

  private void serveClient(Socket client) {
    try (client;
        DataInputStream in = new DataInputStream(client.getInputStream());
        DataOutputStream out =
            new DataOutputStream(new BufferedOutputStream(client.getOutputStream()))) {
      while (true) {
        answerRequest(in, out);
        out.flush();
      }
    } catch (EOFException | SocketException _) {
      // The client was killed, or has disconnected.
    } catch (IOException e) {
      throw new UncheckedIOException("Serving a service", e);
    } finally {
      clientSockets.remove(client);
    }
  }

  private void answerRequest(DataInputStream in, DataOutputStream out) throws IOException {
    int what = in.readInt();
    GroupLane lane = new GroupLane(in.readUTF(), in.readUTF(), in.readInt());
    if (what == CLAIM_REQUEST) {
      Claim claim = store.claim(lane);
      out.writeLong(claim.number());
      ChainStateStreamCodec.write(out, claim.chains());
    } else {
      Claim claim = new Claim(lane, in.readLong(), List.of());
      List<ChainState> changed = ChainStateStreamCodec.read(in);
      out.writeBoolean(store.save(claim, changed));
    }
  }

  @Override
  public void close() {
    try {
      server.close();
      for (Socket client : clientSockets) {
        client.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Closing a store", e);
    }
  }
}
