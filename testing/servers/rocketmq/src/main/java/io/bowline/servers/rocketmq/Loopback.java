// SPDX-License-Identifier: Apache-2.0
package io.bowline.servers.rocketmq;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import javassist.CannotCompileException;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.LoaderClassPath;
import javassist.NotFoundException;
import javassist.expr.ExprEditor;
import javassist.expr.MethodCall;
import javassist.expr.NewExpr;
import org.apache.rocketmq.proxy.grpc.GrpcServer;
import org.apache.rocketmq.remoting.netty.NettySystemConfig;
import org.apache.rocketmq.store.ha.HAService;

/**
 * Makes RocketMQ listen on the loopback address only. Its setting {@code bindAddress} does not
 * apply to the replication port and to the proxy's two ports, and there is no other. So the three
 * classes that select those addresses are changed before they are loaded.
 */
final class Loopback {
  private static final String ADDRESS_LITERAL = "\"127.0.0.1\"";

  private final ClassPool classPool = new ClassPool();

  private Loopback() {
    classPool.appendClassPath(new LoaderClassPath(Loopback.class.getClassLoader()));
  }

  /**
   * Restricts RocketMQ's ports to the loopback address. Call it before any other use of RocketMQ.
   *
   * @throws IllegalStateException if this version of RocketMQ has other classes or methods
   */
  static void restrictPortsToLoopback() {
    try {
      Loopback loopback = new Loopback();
      loopback.patchRemotingAddress();
      loopback.patchReplicationAddress();
      loopback.patchGrpcAddress();
    } catch (NotFoundException | CannotCompileException | IOException | IllegalAccessException e) {
      throw new IllegalStateException(
          "Cannot restrict RocketMQ to loopback. Adapt the class Loopback to its version", e);
    }
  }

  private void patchRemotingAddress()
      throws NotFoundException, CannotCompileException, IOException, IllegalAccessException {
    CtClass config = classPool.get("org.apache.rocketmq.remoting.netty.NettyServerConfig");
    config.getDeclaredMethod("getBindAddress").setBody("return " + ADDRESS_LITERAL + ";");
    definePatchedClass(config, NettySystemConfig.class);
  }

  private void patchReplicationAddress()
      throws NotFoundException, CannotCompileException, IOException, IllegalAccessException {
    CtClass acceptor =
        classPool.get("org.apache.rocketmq.store.ha.DefaultHAService$AcceptSocketService");
    acceptor.instrument(
        new ExprEditor() {
          @Override
          public void edit(NewExpr creation) throws CannotCompileException {
            if (creation.getClassName().equals("java.net.InetSocketAddress")) {
              creation.replace("$_ = new java.net.InetSocketAddress(" + ADDRESS_LITERAL + ", $1);");
            }
          }
        });
    definePatchedClass(acceptor, HAService.class);
  }

  private void patchGrpcAddress()
      throws NotFoundException, CannotCompileException, IOException, IllegalAccessException {
    CtClass builder = classPool.get("org.apache.rocketmq.proxy.grpc.GrpcServerBuilder");
    builder.instrument(
        new ExprEditor() {
          @Override
          public void edit(MethodCall call) throws CannotCompileException {
            if (call.getMethodName().equals("forPort")) {
              call.replace(
                  "$_ = %s.forAddress(new java.net.InetSocketAddress(%s, $1));"
                      .formatted(call.getClassName(), ADDRESS_LITERAL));
            }
          }
        });
    definePatchedClass(builder, GrpcServer.class);
  }

  /** Defines the class, for which Java needs another class of the same package. */
  private static void definePatchedClass(CtClass changed, Class<?> classInSamePackage)
      throws NotFoundException, CannotCompileException, IOException, IllegalAccessException {
    if (!changed.isModified()) {
      throw new NotFoundException("the listening address in " + changed.getName());
    }
    MethodHandles.privateLookupIn(classInSamePackage, MethodHandles.lookup())
        .defineClass(changed.toBytecode());
  }
}
