/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.jedis;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;

/** Runs on the real jar of Jedis 5, which the build copies. */
final class JedisVersionIT {
  @ParameterizedTest
  @ValueSource(strings = {"cache", "lock", "server", "sentinels", "cluster"})
  void connecting_onJedis5_namesTheVersionThatIsNeeded(String way) throws Exception {
    ClassLoader usual = Thread.currentThread().getContextClassLoader();
    try (URLClassLoader older = withJedis5()) {
      Thread.currentThread().setContextClassLoader(older);
      var connect = older.loadClass(Application.class.getName()).getMethod("connect", String.class);
      connect.setAccessible(true);

      assertThatThrownBy(() -> connect.invoke(null, way))
          .cause()
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll(
              "Jedis 6.0 or later", "replace paddock-redis-jedis with paddock-redis-lettuce");
    } finally {
      Thread.currentThread().setContextClassLoader(usual);
    }
  }

  private static URLClassLoader withJedis5() throws Exception {
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      boolean jedis = new File(entry).getName().startsWith("jedis-");
      urls.add(new File(jedis ? "target/old-client/jedis-5.jar" : entry).toURI().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  static final class Application {
    private Application() {}

    public static Object connect(String way) {
      HostAndPort host = new HostAndPort("127.0.0.1", 1);
      JedisClientConfig config = DefaultJedisClientConfig.builder().build();
      return switch (way) {
        case "cache" -> Paddock.connect("redis://" + host);
        case "lock" -> LeaseLock.connect("redis://" + host);
        case "server" -> JedisRedis.connect(host, config);
        case "sentinels" -> JedisRedis.connectSentinels("main", List.of(host), config, config);
        default -> JedisRedis.connectCluster(List.of(host), config);
      };
    }
  }
}
