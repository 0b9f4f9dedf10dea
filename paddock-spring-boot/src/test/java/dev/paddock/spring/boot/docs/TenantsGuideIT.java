/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.testkit.RedisServerProcess;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;

/** Runs the examples of docs/guides/tenants.md. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class TenantsGuideIT {
  static class Database {
    final List<Thread> queries = new CopyOnWriteArrayList<>();

    String findPlan(String tenant, long id) {
      queries.add(Thread.currentThread());
      return "plan " + id + " of " + tenant;
    }
  }

  static class Plans {
    private final Database database;

    Plans(Database database) {
      this.database = database;
    }

    @Cacheable(cacheNames = "plans", key = "@tenant.id() + ':' + #id")
    public String find(long id) {
      return database.findPlan(Tenant.ID.get(), id);
    }

    @CacheEvict(cacheNames = "plans", key = "@tenant.id() + ':' + #id")
    public void evict(long id) {}
  }

  /** The load timeout of Paddock's own manager moves the method to the executor. */
  @ParameterizedTest
  @CsvSource({Instance.ADOPTED + ", true", "paddock.caches.plans.hard-load-timeout=25s, false"})
  void twoTenants_withOneId_eachLoadCacheAndEvictTheirOwnValue(String property, boolean onCaller) {
    var database = new Database();
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(),
                context -> {
                  context.register(Tenant.class);
                  context.registerBean(Plans.class, () -> new Plans(database));
                },
                property)) {
      Plans plans = app.context.getBean(Plans.class);

      assertEachGetsItsOwnPlan(plans, app);
      assertEachGetsItsOwnPlan(plans, app);
      assertThat(database.queries)
          .extracting(Thread.currentThread()::equals)
          .containsExactly(onCaller, onCaller);

      ScopedValue.where(Tenant.ID, "south").run(() -> plans.evict(7));
      app.awaitIdle();
      assertEachGetsItsOwnPlan(plans, app);
      assertThat(database.queries).hasSize(3);

      assertThatThrownBy(() -> plans.find(7)).isInstanceOf(NoSuchElementException.class);
    }
  }

  private static void assertEachGetsItsOwnPlan(Plans plans, Instance app) {
    String plan = ScopedValue.where(Tenant.ID, "north").call(() -> plans.find(7));
    assertThat(plan).isEqualTo("plan 7 of north");
    app.awaitIdle();
    assertThat(ScopedValue.where(Tenant.ID, "south").call(() -> plans.find(7)))
        .isEqualTo("plan 7 of south");
    app.awaitIdle();
  }
}
