/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.adopt.WriteSequencer;
import dev.paddock.redis.internal.store.AdoptedForm;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** A process of a {@link Fleet} with one adopted cache. */
final class AdoptedNode {
  final Fleet.Node node;
  final Cache<Object, Object> cache;
  final Protector protector;
  final WriteSequencer writes;
  private final Fleet fleet;

  AdoptedNode(Fleet fleet, String name, UnaryOperator<CacheBuilder<Object, Object>> settings) {
    this(fleet, name, Duration.ZERO, settings);
  }

  AdoptedNode(
      Fleet fleet,
      String name,
      Duration coolDown,
      UnaryOperator<CacheBuilder<Object, Object>> settings) {
    this(
        fleet,
        adoptedNode(fleet, name),
        "adopted",
        ConfirmLoads.AUTO,
        builder -> settings.apply(builder.coolDown(coolDown)));
  }

  /** A process with the options that Spring and a cache-aside use. */
  AdoptedNode(Fleet fleet, String name, ConfirmLoads confirmLoads) {
    this(
        fleet,
        adoptedNode(fleet, name),
        "adopted",
        confirmLoads,
        builder ->
            builder.coolDown(Duration.ZERO).adaptiveWaiting(true).maxWait(Duration.ofSeconds(30)));
  }

  private AdoptedNode(
      Fleet fleet,
      Fleet.Node node,
      String name,
      ConfirmLoads confirmLoads,
      UnaryOperator<CacheBuilder<Object, Object>> settings) {
    this.fleet = fleet;
    this.node = node;
    cache =
        RawValues.build(settings.apply(node.paddock.cache(name, RawValues.INSTANCE)), confirmLoads);
    protector = Protector.of(cache);
    writes = protector.writeSequencer();
  }

  private static Fleet.Node adoptedNode(Fleet fleet, String name) {
    fleet.storeWrapper = store -> AdoptedForm.over((env, options) -> store).open(fleet.env, null);
    return fleet.node(name);
  }

  /** Opens another cache in the same process. */
  AdoptedNode withCache(String name, UnaryOperator<CacheBuilder<Object, Object>> settings) {
    return new AdoptedNode(fleet, node, name, ConfirmLoads.AUTO, settings);
  }

  static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  Claim claim(String key) {
    Claim claim = protector.claim(bytes(key), true, null, Claimant.UNKNOWN);
    fleet.env.run();
    return claim;
  }

  Grant grant(String key) {
    return granted(claim(key));
  }

  Grant granted(Claim claim) {
    Claim.Answer answer = await(claim.answer());
    assertThat(answer).isInstanceOf(Grant.class);
    return (Grant) answer;
  }

  String value(Claim claim) {
    return new String(((Claim.Value) await(claim.answer())).bytes(), ISO_8859_1);
  }

  Grant.Fill fill(Grant grant, String value) {
    return await(grant.fill(bytes(value), null));
  }

  <T> T await(CompletionStage<T> stage) {
    return fleet.env.await(stage, Duration.ofSeconds(5));
  }
}
