/** Paddock's public API, and the engines for caches and locks. */
@org.jspecify.annotations.NullMarked
module dev.paddock.core {
  requires com.github.benmanes.caffeine;
  requires static transitive org.jspecify;

  exports dev.paddock;
  exports dev.paddock.spi;
  exports dev.paddock.internal to
      dev.paddock.etcd,
      dev.paddock.redis,
      dev.paddock.redis.jedis,
      dev.paddock.redis.lettuce,
      dev.paddock.spring.boot,
      dev.paddock.testkit,
      dev.paddock.zookeeper;
  exports dev.paddock.internal.cache.aside to
      dev.paddock.spring.boot;
  exports dev.paddock.internal.async to
      dev.paddock.etcd,
      dev.paddock.jdbc,
      dev.paddock.redis,
      dev.paddock.redis.jedis,
      dev.paddock.redis.lettuce,
      dev.paddock.spring.boot,
      dev.paddock.zookeeper;
  exports dev.paddock.internal.cache.adopt to
      dev.paddock.micrometer,
      dev.paddock.redis,
      dev.paddock.spring.boot,
      dev.paddock.testkit;
  exports dev.paddock.internal.cache.adopt.miss to
      dev.paddock.spring.boot;
  exports dev.paddock.internal.lock.job to
      dev.paddock.spring.boot;
  exports dev.paddock.internal.lock to
      dev.paddock.redis,
      dev.paddock.spring.boot;
  exports dev.paddock.internal.cache.loader to
      dev.paddock.micrometer,
      dev.paddock.spring.boot;
  exports dev.paddock.internal.cache.outbox to
      dev.paddock.jdbc,
      dev.paddock.spring.boot;
  exports dev.paddock.internal.cache.protocol to
      dev.paddock.jdbc,
      dev.paddock.redis,
      dev.paddock.redis.jedis,
      dev.paddock.redis.lettuce,
      dev.paddock.spring.boot,
      dev.paddock.testkit;

  uses dev.paddock.spi.LeaseStoreProvider;
  uses dev.paddock.spi.StoreProvider;
}
