/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.Environment;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * The conformance tests for a {@link FillStore} on Redis. To test a client, extend this class and
 * implement {@link #newHarness()}. The tests are in its interfaces.
 *
 * <p>The tests do not depend on the machine's speed: state that must survive has a long TTL, and
 * expiry is awaited. After each test, all of Paddock's own keys must have a TTL.
 *
 * <p>Random inputs have a fixed seed, which the system property {@code paddock.tck.seed} overrides.
 */
public abstract class FillStoreTck
    implements ReadTck,
        AcquireTck,
        FillTck,
        WriteTck,
        ExtendTck,
        ReleaseTck,
        TagTck,
        NotificationTck,
        StoredDataTck,
        FaultTck {
  private static final long MAX_GRACE_MILLIS = 24 * LONG_MILLIS;
  private static final String PADDOCK_KEY_PREFIX = "pdk:";

  private final Set<Long> seenEpochs = new HashSet<>();
  private final SplittableRandom random = new SplittableRandom(SEED);
  private final List<FillStore> openStores = new ArrayList<>();
  private FillStoreHarness harness;
  private FillStore store;

  protected FillStoreTck() {}

  /** Creates a harness on an empty server. The suite closes it after each test. */
  protected abstract FillStoreHarness newHarness() throws Exception;

  @BeforeEach
  final void setUp() throws Exception {
    harness = newHarness();
    store = open(harness.environment());
  }

  @Override
  public final FillStoreHarness harness() {
    return harness;
  }

  @Override
  public final FillStore store() {
    return store;
  }

  @Override
  public final SplittableRandom random() {
    return random;
  }

  @Override
  public final Set<Long> seenEpochs() {
    return seenEpochs;
  }

  @Override
  public final FillStore open(Environment environment) {
    FillStore another = harness.open(environment);
    openStores.add(another);
    return another;
  }

  @AfterEach
  final void tearDown() {
    if (harness == null) {
      return;
    }
    try {
      harness
          .console()
          .snapshot()
          .forEach((name, state) -> {
            if (name.toString().startsWith(PADDOCK_KEY_PREFIX)) {
              assertThat(state.ttlMillis())
                  .as("TTL of %s: %s", name, state)
                  .isBetween(0L, MAX_GRACE_MILLIS);
            }
          });
    } finally {
      openStores.forEach(FillStore::close);
      harness.close();
    }
  }
}
