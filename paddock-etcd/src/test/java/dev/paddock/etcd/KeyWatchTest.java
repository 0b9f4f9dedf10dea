/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.VirtualEnvironment;
import io.etcd.jetcd.Watch;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** jetcd resumes a broken watcher by itself, so one that nobody closes stays for good. */
final class KeyWatchTest implements KeyWatch.Listener {
  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final List<Watch.Listener> streams = new ArrayList<>();
  private final List<Watch.Listener> openStreams = new ArrayList<>();

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private Watch.Watcher open(Watch.Listener stream) {
    streams.add(stream);
    openStreams.add(stream);
    return proxy(
        Watch.Watcher.class,
        (self, close, none) -> {
          openStreams.remove(stream);
          stream.onCompleted();
          return null;
        });
  }

  private void breakFirstStream() {
    streams.get(0).onError(new ConnectException());
    time.run();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void brokenStream_evenBeforeJetcdReturnsItsWatcher_isClosedAndReplaced(boolean early) {
    Watch client =
        proxy(
            Watch.class,
            (self, method, arguments) -> {
              Watch.Watcher watcher = open((Watch.Listener) arguments[2]);
              if (early && streams.size() == 1) {
                breakFirstStream();
              }
              return watcher;
            });
    KeyWatch watch = new KeyWatch(() -> client, time, LeaseRecord.key("job"), this);
    watch.start(0);
    if (!early) {
      breakFirstStream();
    }

    time.advance(Duration.ofSeconds(5));
    assertThat(streams).hasSize(2);
    assertThat(openStreams).containsExactly(streams.get(1));

    watch.close();
    assertThat(openStreams).isEmpty();
  }

  @Override
  public void onReady(boolean recreated) {}

  @Override
  public void onDeleted() {}

  @Override
  public void onBroken() {}
}
