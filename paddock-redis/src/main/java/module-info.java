/** The Lua scripts, stored formats and stores that all Redis clients share. */
@org.jspecify.annotations.NullMarked
module dev.paddock.redis {
  requires transitive dev.paddock.core;
  requires static transitive org.jspecify;

  exports dev.paddock.redis;
  exports dev.paddock.redis.internal to
      dev.paddock.redis.jedis,
      dev.paddock.redis.lettuce,
      dev.paddock.spring.boot,
      dev.paddock.testkit;
  exports dev.paddock.redis.internal.store to
      dev.paddock.redis.jedis,
      dev.paddock.redis.lettuce,
      dev.paddock.spring.boot,
      dev.paddock.testkit;
}
