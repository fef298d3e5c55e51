// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.PullImageResultCallback;
import com.github.dockerjava.api.exception.NotFoundException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.testcontainers.DockerClientFactory;

/** Ensures within a time limit that the engine has an image. */
public final class DockerImagePuller {

  static final int PULL_TIMEOUT_SECONDS = 300;

  /**
   * The time limit for starting the Docker client. It is long because Testcontainers first starts
   * its own helpers, whose images it may have to pull.
   */
  private static final int DOCKER_CLIENT_START_TIMEOUT_SECONDS = 60;

  private DockerImagePuller() {}

  /**
   * Pulls the image unless Docker has it already, and returns the host on which containers run.
   *
   * @throws IllegalStateException if the engine cannot be used or the image cannot be pulled
   */
  public static String ensureImageAndGetHost(String image) {
    DockerClient client = awaitDockerClient();
    try {
      client.inspectImageCmd(image).exec();
    } catch (NotFoundException notLocal) {
      pullImage(client, image);
    }
    return DockerClientFactory.instance().dockerHostIpAddress();
  }

  private static void pullImage(DockerClient client, String image) {
    boolean tagged = image.substring(image.lastIndexOf('/') + 1).contains(":");
    String reference = tagged ? image : image + ":latest";
    try {
      boolean complete =
          client
              .pullImageCmd(reference)
              .exec(new PullImageResultCallback())
              .awaitCompletion(PULL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (!complete) {
        throw new IllegalStateException("not pulled within " + PULL_TIMEOUT_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while pulling it", e);
    }
  }

  private static DockerClient awaitDockerClient() {
    CompletableFuture<DockerClient> found = new CompletableFuture<>();
    Thread finder =
        new Thread(
            () -> {
              try {
                found.complete(DockerClientFactory.instance().client());
              } catch (Exception | Error e) {
                found.completeExceptionally(e);
              }
            },
            "bowline-docker-client");
    finder.setDaemon(true);
    finder.start();
    try {
      return found.get(DOCKER_CLIENT_START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "Testcontainers is not ready after " + DOCKER_CLIENT_START_TIMEOUT_SECONDS + " s", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException("Testcontainers says " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for Testcontainers", e);
    }
  }
}
