// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.child;

import io.bowline.testkit.OtherMember;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** The test's handle on a group member that runs in a child JVM, as a {@link MemberProcess}. */
public final class MemberProcessHandle implements OtherMember {
  private final ChildJvm jvm;
  private final List<String> receivedTexts;
  private final List<String> settledTexts;

  private MemberProcessHandle(ChildJvm jvm, List<String> receivedTexts, List<String> settledTexts) {
    this.jvm = jvm;
    this.receivedTexts = receivedTexts;
    this.settledTexts = settledTexts;
  }

  /** Starts a member, and returns when it has subscribed. */
  public static MemberProcessHandle start(MemberProcessSettings settings) {
    List<String> received = new CopyOnWriteArrayList<>();
    List<String> settled = new CopyOnWriteArrayList<>();
    ChildJvm jvm =
        ChildJvm.start(
            MemberProcess.class,
            settings,
            line ->
                collectIfPrefixed(line, MemberProcess.RECEIVED_PREFIX, received)
                    || collectIfPrefixed(line, MemberProcess.SETTLED_PREFIX, settled));
    return new MemberProcessHandle(jvm, received, settled);
  }

  private static boolean collectIfPrefixed(
      String line, String prefix, List<String> collectedTexts) {
    return line.startsWith(prefix) && collectedTexts.add(line.substring(prefix.length()));
  }

  @Override
  public List<String> received() {
    return List.copyOf(receivedTexts);
  }

  @Override
  public List<String> settled() {
    return List.copyOf(settledTexts);
  }

  @Override
  public void kill() {
    jvm.kill();
  }

  @Override
  public void close() {
    kill();
  }

  @Override
  public String toString() {
    return "a member in process " + jvm.pid() + ", which last said:\n" + jvm.recentOutput();
  }
}
