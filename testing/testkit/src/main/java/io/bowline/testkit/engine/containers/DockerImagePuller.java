// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.PullImageResultCallback;
import com.github.dockerjava.api.exception.NotFoundException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.ImageNameSubstitutor;

/**
 * Lets Testcontainers find the engine and an image, so that all its settings apply, and limits the
 * time for both.
 */
public final class DockerImagePuller {

  static final int PULL_TIMEOUT_SECONDS = 300;

  /**
   * The time limit for finding the engine. It is long because Testcontainers first starts its own
   * helpers, whose images it may have to pull.
   */
  private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(60);

  private DockerImagePuller() {}

  /**
   * Pulls the image unless Docker has it already, and returns the host on which containers run.
   *
   * @throws IllegalStateException if the engine cannot be used or the image cannot be pulled
   */
  public static String ensureImageAndGetHost(String image) {
    runWithin(ENGINE_TIMEOUT, "finding Docker", () -> DockerClientFactory.instance().client());
    runWithin(
        Duration.ofSeconds(PULL_TIMEOUT_SECONDS), "pulling the image", () -> pullIfMissing(image));
    return DockerClientFactory.instance().dockerHostIpAddress();
  }

  /** Pulls once: without a network, Testcontainers itself would retry for two minutes. */
  private static String pullIfMissing(String image) throws InterruptedException {
    String name =
        ImageNameSubstitutor.instance().apply(DockerImageName.parse(image)).asCanonicalNameString();
    DockerClient client = DockerClientFactory.instance().client();
    try {
      client.inspectImageCmd(name).exec();
    } catch (NotFoundException _) {
      client.pullImageCmd(name).exec(new PullImageResultCallback()).awaitCompletion();
    }
    return name;
  }

  static void runWithin(Duration timeout, String activity, Callable<?> work) {
    FutureTask<?> task = new FutureTask<>(work);
    Thread worker = new Thread(task, "bowline-docker-client");
    worker.setDaemon(true);
    worker.start();
    try {
      task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          activity + " took more than " + timeout.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(activity + " failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while " + activity, e);
    }
  }
}
