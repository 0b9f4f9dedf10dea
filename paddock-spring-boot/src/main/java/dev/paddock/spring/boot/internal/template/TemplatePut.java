/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.template;

import dev.paddock.internal.aside.AsideKey;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spring.boot.internal.engine.AdoptedStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;

/** The deleter of one put on a plain template, whose revocation is sent along with its value. */
final class TemplatePut extends TemplateDeleter implements AsideKey.JointPut {
  private final RedisTemplate<?, ?> template;
  private final Thread caller = Thread.currentThread();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  TemplatePut(AdoptedStore store, RedisTemplate<?, ?> template) {
    super(store, true);
    this.template = template;
  }

  /** A replay sends its own revocation. */
  @Override
  public CompletionStage<?> revoke(List<KeyRange> keys) {
    return Thread.currentThread().equals(caller) && !ended.isDone() ? ended : super.revoke(keys);
  }

  @Override
  public void send(KeyRange key, byte[] value, long ttlMillis, Runnable set) {
    try {
      if (!put(key, value, ttlMillis, this::evalHere)) {
        super.revoke(List.of(key, key.twin())).toCompletableFuture().join();
        set.run();
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      ended.complete(true);
    }
  }

  private void evalHere(byte[] script, int keys, byte[][] words) {
    RedisCallback<Object> eval =
        connection -> connection.scriptingCommands().eval(script, ReturnType.VALUE, keys, words);
    var unused = template.execute(eval);
  }
}
