/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Ports;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.springframework.util.FileSystemUtils;

/** A real server, which can be made to reject commands in various ways. */
interface Server {
  int port();

  Protocol protocol();

  /** Starts or ends a fault. Ignores network faults, which the proxy injects. */
  void set(Fault fault, boolean on) throws Exception;

  void stop() throws Exception;

  record Redis(RedisServerProcess process) implements Server {
    @Override
    public int port() {
      return process.port();
    }

    @Override
    public Protocol protocol() {
      return Protocol.REDIS;
    }

    @Override
    public void set(Fault fault, boolean on) {
      String command =
          switch (fault) {
            case READ_ONLY -> "CONFIG SET min-replicas-to-write " + (on ? 1 : 0);
            case FULL -> "CONFIG SET maxmemory " + (on ? 1 : 0);
            case DENIED -> "ACL SETUSER shop " + (on ? "resetkeys" : "allkeys");
            case PASSWORD -> "ACL SETUSER shop resetpass >" + (on ? "rotated" : "secret");
            default -> "PING";
          };
      process.console().command((Object[]) command.split(" ", -1));
    }

    @Override
    public void stop() {
      process.close();
    }
  }

  final class Etcd implements Server {
    private static final String PROGRAM = System.getenv().getOrDefault("PADDOCK_ETCD", "etcd");

    private final Path folder = Files.createTempDirectory("paddock-etcd-");
    private final int port = Ports.reserve();
    private final int peerPort = Ports.reserve();
    private final Process process = launch();

    Etcd() throws IOException {
      RealIncident.eventually(
          "etcd starts", () -> post("kv/range", "{'key':'AA=='}", "").contains("revision"));
    }

    static boolean isInstalled() {
      return System.getenv("PADDOCK_ETCD") != null
          || Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
              .anyMatch(each -> Files.isExecutable(Path.of(each, PROGRAM)));
    }

    private Process launch() throws IOException {
      String clients = "http://127.0.0.1:" + port;
      String peers = "http://127.0.0.1:" + peerPort;
      return new ProcessBuilder(
              PROGRAM,
              "--data-dir=" + folder.resolve("data"),
              "--listen-client-urls=" + clients,
              "--advertise-client-urls=" + clients,
              "--listen-peer-urls=" + peers,
              "--initial-advertise-peer-urls=" + peers,
              "--initial-cluster=default=" + peers)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start();
    }

    private String post(String path, String json, String token) throws Exception {
      URI uri = URI.create("http://127.0.0.1:" + port + "/v3/" + path);
      var request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
      request.setRequestProperty("Connection", "close");
      request.setRequestProperty("Content-Type", "application/json");
      if (!token.isEmpty()) {
        request.setRequestProperty("Authorization", token);
      }
      request.setDoOutput(true);
      try {
        request.getOutputStream().write(json.replace('\'', '"').getBytes(UTF_8));
        return new String(request.getInputStream().readAllBytes(), UTF_8);
      } finally {
        request.disconnect();
      }
    }

    @Override
    public int port() {
      return port;
    }

    @Override
    public Protocol protocol() {
      return Protocol.GRPC;
    }

    @Override
    public void set(Fault fault, boolean on) throws Exception {
      String root = "{'name':'root','password':'root'}";
      if (fault == Fault.FULL) {
        String action = on ? "ACTIVATE" : "DEACTIVATE";
        post("maintenance/alarm", "{'action':'" + action + "','alarm':'NOSPACE'}", "");
      } else if (fault == Fault.PASSWORD && on) {
        post("auth/user/add", root, "");
        post("auth/role/add", "{'name':'root'}", "");
        post("auth/user/grant", "{'user':'root','role':'root'}", "");
        post("auth/enable", "{}", "");
      } else if (fault == Fault.PASSWORD) {
        String token =
            post("auth/authenticate", root, "").replaceAll("(?s).*token\":\"([^\"]+).*", "$1");
        post("auth/disable", "{}", token);
        post("auth/user/delete", "{'name':'root'}", "");
        post("auth/role/delete", "{'role':'root'}", "");
      }
    }

    @Override
    public void stop() throws Exception {
      process.destroyForcibly().waitFor();
      Ports.release(port);
      Ports.release(peerPort);
      FileSystemUtils.deleteRecursively(folder);
    }
  }

  final class ZooKeeper implements Server {
    private final TestingServer server =
        new TestingServer(
            new InstanceSpec(
                null,
                Ports.reserve(),
                -1,
                -1,
                true,
                1,
                2_000,
                -1,
                Map.of("clientPortAddress", "127.0.0.1"),
                "127.0.0.1"),
            true);

    ZooKeeper() throws Exception {}

    @Override
    public int port() {
      return server.getPort();
    }

    @Override
    public Protocol protocol() {
      return Protocol.ZOOKEEPER;
    }

    @Override
    public void set(Fault fault, boolean on) throws Exception {
      if (fault == Fault.DENIED) {
        int permissions = on ? ZooDefs.Perms.READ | ZooDefs.Perms.ADMIN : ZooDefs.Perms.ALL;
        // Curator's ensemble tracker logs an error if its client closes just after connecting.
        try (CuratorFramework admin =
            CuratorFrameworkFactory.builder()
                .connectString(server.getConnectString())
                .retryPolicy(new RetryForever(100))
                .ensembleTracker(false)
                .build()) {
          admin.start();
          admin
              .setACL()
              .withACL(new ArrayList<>(List.of(new ACL(permissions, new Id("world", "anyone")))))
              .forPath("/paddock/leases");
        }
      }
    }

    @Override
    public void stop() throws IOException {
      server.close();
      Ports.release(port());
    }
  }
}
