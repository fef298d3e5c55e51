// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.engine.containers;

import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.PortBinding;
import com.github.dockerjava.api.model.Ports.Binding;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.utility.DockerImageName;

/** Containers with ports on the host that are selected in advance. */
public final class FixedPortContainers {

  private FixedPortContainers() {}

  static GenericContainer<?> newContainer(String image) {
    return new GenericContainer<>(DockerImageName.parse(image));
  }

  /**
   * Maps ports of the host to ports of the container. If Docker runs locally, they are bound to the
   * loopback address only.
   */
  static void publishPorts(
      GenericContainer<?> container, String host, Map<Integer, Integer> containerPortsByHostPort) {
    container.withCreateContainerCmdModifier(command -> {
      List<PortBinding> bindings =
          containerPortsByHostPort.entrySet().stream()
              .map(each -> toPortBinding(host, each))
              .toList();
      getOrCreateHostConfig(command).withPortBindings(bindings);
      command.withExposedPorts(bindings.stream().map(PortBinding::getExposedPort).toList());
    });
  }

  private static HostConfig getOrCreateHostConfig(CreateContainerCmd command) {
    HostConfig made = command.getHostConfig();
    if (made != null) {
      return made;
    }
    HostConfig fresh = HostConfig.newHostConfig();
    command.withHostConfig(fresh);
    return fresh;
  }

  public static PortBinding toPortBinding(
      String host, Entry<Integer, Integer> hostAndContainerPort) {
    int outside = hostAndContainerPort.getKey();
    Binding where =
        isLoopback(host) ? Binding.bindIpAndPort("127.0.0.1", outside) : Binding.bindPort(outside);
    return new PortBinding(where, ExposedPort.tcp(hostAndContainerPort.getValue()));
  }

  private static boolean isLoopback(String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException _) {
      return false;
    }
  }
}
