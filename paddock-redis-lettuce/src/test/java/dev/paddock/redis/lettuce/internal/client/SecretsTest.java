/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.internal.Redactor;
import io.lettuce.core.RedisURI;
import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

final class SecretsTest {
  private final Redactor secrets =
      RedisUris.redactorFor(RedisUris.parse("redis://user:hun%2Fter22@localhost"));

  @Test
  void echoedHello_isWithheldOnlyIfItHoldsALogin() {
    String echo = "ERR unknown command 'HELLO', with args beginning with: '3' ";

    assertThat(Redactor.noOp().redact(echo)).isEqualTo(echo);
    assertThat(Redactor.noOp().redact(echo + "'AUTH' 'u' 'tok"))
        .isEqualTo(Redactor.REDACTED_MESSAGE);
  }

  @Test
  void causeWithoutThePassword_isNotRedacted() {
    Exception harmless = new IllegalStateException("refused", new RuntimeException("closed"));

    assertThat(secrets.nullIfContainsPassword(harmless)).isSameAs(harmless);
    assertThat(secrets.redactedSummary(harmless)).isEqualTo("IllegalStateException: refused");
  }

  @Test
  void wrappedConnectException_isSummarizedInPlainWords() {
    Exception refused = new ConnectException("Connection refused: /127.0.0.1:6379");

    assertThat(Redactor.noOp().redactedSummary(new CompletionException(refused)))
        .isEqualTo("the connection was refused");
    assertThat(
            Redactor.noOp().redactedSummary(new ExecutionException(new IOException("broken pipe"))))
        .isEqualTo("IOException: broken pipe");
  }

  @Test
  void password_inMessage_isHidden() {
    Exception leak = new IllegalStateException("args beginning with: `hun/ter22`");

    assertThat(secrets.nullIfContainsPassword(leak)).isNull();
    assertThat(secrets.redactedSummary(leak)).isEqualTo(Redactor.REDACTED_MESSAGE);
  }

  @Test
  void exception_withThePasswordInANestedCauseOrSuppressedException_isDropped() {
    Exception cause = new IllegalStateException("a", new RuntimeException("hun/ter22"));
    Exception suppressing = new IllegalStateException("b");
    suppressing.addSuppressed(new RuntimeException("c", new Error("is hun/ter22")));

    assertThat(secrets.nullIfContainsPassword(cause)).isNull();
    assertThat(secrets.nullIfContainsPassword(suppressing)).isNull();
  }

  @Test
  void circularCauseChain_doesNotLoopForever() {
    Exception first = new IllegalStateException("a");
    Exception second = new IllegalStateException("b", first);
    first.initCause(second);

    assertThat(secrets.nullIfContainsPassword(first)).isSameAs(first);
  }

  @Test
  void uriWithoutAPassword_redactsNothing() {
    Exception any = new IllegalStateException("hun/ter22");

    assertThat(RedisUris.redactorFor(RedisURI.create("localhost", 1)).nullIfContainsPassword(any))
        .isSameAs(any);
  }
}
