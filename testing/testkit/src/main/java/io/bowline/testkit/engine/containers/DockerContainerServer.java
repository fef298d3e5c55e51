// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse.ContainerState;
import com.github.dockerjava.api.command.WaitContainerResultCallback;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;

/**
 * A broker or database in a Docker container with fixed ports, which tests can kill, pause and
 * restart.
 */
public final class DockerContainerServer implements BrokerServer {

  private static final Duration READINESS_POLL_INTERVAL = Duration.ofMillis(250);
  private static final int LOG_TAIL_CHARS = 4000;

  private final GenericContainer<?> container;
  private final String image;
  private final String address;
  private final String readyLogText;
  private BooleanSupplier readinessCheck = () -> true;

  /**
   * Prepares a server; {@link #createAndStart} starts it.
   *
   * @param readyLogText a part of a line that the broker prints once in each run, when it is ready
   */
  DockerContainerServer(
      GenericContainer<?> container, String image, String address, String readyLogText) {
    this.container = container;
    this.image = image;
    this.address = address;
    this.readyLogText = readyLogText;
  }

  /**
   * Sets a check that must pass, in addition to the expected log line, before the server counts as
   * ready.
   */
  DockerContainerServer withReadinessCheck(BooleanSupplier condition) {
    readinessCheck = condition;
    return this;
  }

  /** Creates and starts the container; removes it again if that fails. */
  public void createAndStart() {
    try {
      container.start();
      awaitReady(1);
    } catch (RuntimeException e) {
      container.stop();
      throw e;
    }
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public String origin() {
    return "container of " + image;
  }

  @Override
  public boolean breakable() {
    return true;
  }

  @Override
  public void kill() {
    resumeIfPaused();
    dockerClient().killContainerCmd(container.getContainerId()).exec();
    // The wait throws if the container is still running at its end.
    dockerClient()
        .waitContainerCmd(container.getContainerId())
        .exec(new WaitContainerResultCallback())
        .awaitStatusCode(Patience.limit().toSeconds(), TimeUnit.SECONDS);
  }

  @Override
  public void start() {
    int before = countReadyLines();
    dockerClient().startContainerCmd(container.getContainerId()).exec();
    awaitReady(before + 1);
  }

  @Override
  public void pause() {
    dockerClient().pauseContainerCmd(container.getContainerId()).exec();
  }

  @Override
  public void resume() {
    dockerClient().unpauseContainerCmd(container.getContainerId()).exec();
  }

  @Override
  public void close() {
    if (container.getContainerId() != null) {
      resumeIfPaused();
      container.stop();
    }
  }

  /** Resumes the container if it is paused, because engines refuse to kill a paused container. */
  private void resumeIfPaused() {
    if (Boolean.TRUE.equals(inspectState().getPaused())) {
      resume();
    }
  }

  private void awaitReady(int expectedReadyLines) {
    long end = System.nanoTime() + Patience.limit().toNanos();
    while (countReadyLines() < expectedReadyLines || !readinessCheck.getAsBoolean()) {
      boolean runs = Boolean.TRUE.equals(inspectState().getRunning());
      if (!runs || System.nanoTime() - end > 0) {
        throw new IllegalStateException(
            "%s %s; the end of its log:%n%s"
                .formatted(
                    image,
                    runs ? "was not ready within " + Patience.limit().toSeconds() + " s" : "ended",
                    logTail()));
      }
      sleepOnePollInterval();
    }
  }

  private static void sleepOnePollInterval() {
    LockSupport.parkNanos(READINESS_POLL_INTERVAL.toNanos());
    if (Thread.currentThread().isInterrupted()) {
      throw new IllegalStateException("Interrupted while waiting for a container");
    }
  }

  /**
   * Counts the log lines in which the server has reported that it is ready. Each start adds one,
   * since a container's log continues after a restart.
   */
  private int countReadyLines() {
    return (int) container.getLogs().lines().filter(line -> line.contains(readyLogText)).count();
  }

  private String logTail() {
    String log = container.getLogs();
    return log.substring(Math.max(0, log.length() - LOG_TAIL_CHARS));
  }

  private ContainerState inspectState() {
    return dockerClient().inspectContainerCmd(container.getContainerId()).exec().getState();
  }

  private static DockerClient dockerClient() {
    return DockerClientFactory.instance().client();
  }
}
