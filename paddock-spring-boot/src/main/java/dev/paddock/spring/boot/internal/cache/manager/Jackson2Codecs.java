/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.paddock.Codec;
import dev.paddock.jackson2.Jackson2Codec;
import dev.paddock.jackson2.internal.StrictMapper;
import dev.paddock.spring.boot.ValueCodecs;
import java.lang.reflect.Type;

final class Jackson2Codecs implements ValueCodecs {
  @Override
  public Codec<?> codecOf(Type type) {
    return Jackson2Codec.of(
        StrictMapper.FOR_CACHE_MANAGER,
        new TypeReference<Object>() {
          @Override
          public Type getType() {
            return type;
          }
        });
  }
}
