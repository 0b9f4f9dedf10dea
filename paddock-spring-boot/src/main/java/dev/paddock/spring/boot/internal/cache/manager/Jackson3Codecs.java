/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.Codec;
import dev.paddock.jackson.JacksonCodec;
import dev.paddock.jackson.internal.StrictMapper;
import dev.paddock.spring.boot.ValueCodecs;
import java.lang.reflect.Type;
import tools.jackson.core.type.TypeReference;

final class Jackson3Codecs implements ValueCodecs {
  @Override
  public Codec<?> codecOf(Type type) {
    return JacksonCodec.of(
        StrictMapper.FOR_CACHE_MANAGER,
        new TypeReference<Object>() {
          @Override
          public Type getType() {
            return type;
          }
        });
  }
}
