/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.redis.internal.ConnectErrors;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisCommandTimeoutException;
import io.netty.channel.ConnectTimeoutException;

enum LettuceErrors implements ConnectErrors.ErrorClassifier {
  INSTANCE;

  @Override
  public boolean isErrorReply(Throwable error) {
    return error instanceof RedisCommandExecutionException;
  }

  @Override
  public boolean isTimeout(Throwable error) {
    return error instanceof ConnectTimeoutException
        || error instanceof RedisCommandTimeoutException;
  }
}
