/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.paddock.CodecException;
import dev.paddock.spring.boot.internal.cache.manager.RandomValues.Pair;
import dev.paddock.spring.boot.internal.cache.manager.RandomValues.Result;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Stores random values, and damages their trees. It runs with Jackson 3 on Spring Boot 4, and with
 * Jackson 2 on both versions. {@code -Dpaddock.values.seed=N} draws other values.
 */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class MultiTypeCodecRandomTest {
  private static final long SEED = Long.getLong("paddock.values.seed", 1);
  private static final String REPLAY = "-Dpaddock.values.seed=" + SEED + ": %s";
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final Pattern TOKEN = Pattern.compile("\"[^\"]*\"|[-\\w]+|.");
  private static final List<String> WRONG_TOKENS =
      List.of(
          "",
          "null",
          "-1",
          "2147483647",
          "1e999999999",
          "[]",
          "{}",
          "\"array\"",
          "\"object\"",
          "\"HASH_SET\"",
          "\"TREE_MAP\"",
          "\"java.lang.Thread\"",
          "\"" + RandomValues.SECRET + "\"",
          "[\"ref\",0]",
          "[\"ref\",1]",
          "[\"ref\",2147483647]",
          "[\"array\",\"long\",[2147483647]]",
          "[\"HASH_SET\",null,[[\"ref\",1]]]",
          "[\"optional\",".repeat(2_000));

  private final Random random = new Random(SEED);
  private final RandomValues values = new RandomValues(random);

  private static MultiTypeCodec instance(PaddockProperties.Json json, Type declared) {
    MultiTypeCodec codec = new MultiTypeCodec("things");
    codec.configure(JsonCodecs.choose(json), 0, Pair.class.getClassLoader(), List.of());
    codec.declare(declared, "Things.find");
    return codec;
  }

  @Test
  void rowsThatOmitProperties_returnEqualOnAnotherInstanceWithTheSameJackson() {
    for (var json : List.of(PaddockProperties.Json.AUTO, PaddockProperties.Json.JACKSON2)) {
      Map<Type, MultiTypeCodec> codecs = new HashMap<>();
      Map<Type, MultiTypeCodec> readers = new HashMap<>();
      int plain = 0;
      for (int i = 0; i < 600; i++) {
        Result rows = values.rows();
        MultiTypeCodec codec = codecs.computeIfAbsent(rows.type(), type -> instance(json, type));
        byte[] payload = codec.encodeOrThrow(rows.value());
        String stored = new String(payload, UTF_8);

        assertThat(
                readers.computeIfAbsent(rows.type(), type -> instance(json, type)).decode(payload))
            .as(REPLAY, stored)
            .usingRecursiveComparison()
            .withStrictTypeChecking()
            .isEqualTo(rows.value());
        plain += stored.startsWith("#fields") ? 0 : 1;
      }
      assertThat(plain).as("values stored as plain JSON").isBetween(100, 500);
    }
  }

  @Test
  void objectGraphs_returnEqualOnAnotherInstance() {
    MultiTypeCodec writer = instance(PaddockProperties.Json.AUTO, Pair.class);
    MultiTypeCodec reader = instance(PaddockProperties.Json.JACKSON2, Pair.class);
    for (int i = 0; i < 500; i++) {
      Pair graph = values.graph();
      assertThat(reader.decode(writer.encodeOrThrow(graph))).as(REPLAY, graph).isEqualTo(graph);
    }
  }

  @Test
  void damagedTree_isReadOrRefused_inLittleMemoryAndWithoutQuotingIt() {
    MultiTypeCodec codec = instance(PaddockProperties.Json.AUTO, Pair.class);
    int refused = 0;
    for (int i = 0; i < 2_000; i++) {
      String damaged = damage(new String(codec.encodeOrThrow(values.graph()), UTF_8));
      long allocated = THREADS.getCurrentThreadAllocatedBytes();
      try {
        assertThat(codec.decode(damaged.getBytes(UTF_8))).isNotNull();
      } catch (RuntimeException e) {
        refused++;
        assertThat(e).as(REPLAY, damaged).isInstanceOf(CodecException.class);
        for (Throwable each = e; each != null; each = each.getCause()) {
          assertThat(each).as(REPLAY, damaged).hasMessageNotContaining(RandomValues.SECRET);
        }
      }
      assertThat(THREADS.getCurrentThreadAllocatedBytes() - allocated)
          .as(REPLAY, damaged)
          .isLessThan(50_000_000);
    }
    assertThat(refused).isGreaterThan(1_000);
  }

  /** Replaces names and values but no brackets, so that most payloads get past the JSON parser. */
  private String damage(String payload) {
    int body = payload.indexOf('\n') + 1;
    List<String> tokens =
        new ArrayList<>(
            TOKEN.matcher(payload.substring(body)).results().map(MatchResult::group).toList());
    for (int left = 1 + random.nextInt(2); left > 0; ) {
      int at = random.nextInt(tokens.size());
      if (!tokens.get(at).matches("[\\[\\]{},:]")) {
        List<String> source = random.nextInt(4) == 0 ? tokens : WRONG_TOKENS;
        String replacement = source.get(random.nextInt(source.size()));
        tokens.set(at, replacement);
        left--;
      }
    }
    return payload.substring(0, body) + String.join("", tokens);
  }
}
