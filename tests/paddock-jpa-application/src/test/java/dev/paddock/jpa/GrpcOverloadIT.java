/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.internal.cache.load.waiting.BlankFailure;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which failures of a real gRPC client count as an overloaded source. */
@Tag("ci")
@Timeout(120)
final class GrpcOverloadIT {
  /** A method that fails with the status code in its request. For OK, the server never replies. */
  private static final MethodDescriptor<Status.Code, Status.Code> FAIL =
      MethodDescriptor.newBuilder(new Codes(), new Codes())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("Prices/Fail")
          .build();

  private Server server;
  private ManagedChannel channel;

  private static final class Codes implements MethodDescriptor.Marshaller<Status.Code> {
    @Override
    public InputStream stream(Status.Code code) {
      return new ByteArrayInputStream(new byte[] {(byte) code.value()});
    }

    @Override
    public Status.Code parse(InputStream bytes) {
      return Status.fromCodeValue(((ByteArrayInputStream) bytes).read()).getCode();
    }
  }

  enum Stub {
    BLOCKING,
    CHECKED,
    FUTURE;

    Throwable failure(ManagedChannel channel, Status.Code code, CallOptions options) {
      return catchThrowable(() -> {
        var _ =
            switch (this) {
              case BLOCKING -> ClientCalls.blockingUnaryCall(channel, FAIL, options, code);
              case CHECKED -> ClientCalls.blockingV2UnaryCall(channel, FAIL, options, code);
              case FUTURE ->
                  ClientCalls.futureUnaryCall(channel.newCall(FAIL, options), code).get();
            };
      });
    }
  }

  @BeforeEach
  void start() throws IOException {
    String name = InProcessServerBuilder.generateName();
    ServerCalls.UnaryMethod<Status.Code, Status.Code> fail =
        (code, reply) -> {
          if (code != Status.Code.OK) {
            reply.onError(code.toStatus().asException());
          }
        };
    server =
        InProcessServerBuilder.forName(name)
            .addService(
                ServerServiceDefinition.builder("Prices")
                    .addMethod(FAIL, ServerCalls.asyncUnaryCall(fail))
                    .build())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName(name).build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @ParameterizedTest
  @EnumSource
  void ofAllStatuses_onlyDeadlineExceededAndUnavailableAreAnOverload(Stub stub) {
    assertThat(EnumSet.complementOf(EnumSet.of(Status.Code.OK)))
        .filteredOn(code ->
            FailureClassifier.isOverload(
                stub.failure(channel, code, CallOptions.DEFAULT), List.of()))
        .containsExactly(Status.Code.DEADLINE_EXCEEDED, Status.Code.UNAVAILABLE);
  }

  @ParameterizedTest
  @EnumSource
  void clientDeadlineExceeded_isClassifiedAsOverload(Stub stub) {
    CallOptions brief = CallOptions.DEFAULT.withDeadlineAfter(50, TimeUnit.MILLISECONDS);

    assertThat(stub.failure(channel, Status.Code.OK, brief))
        .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
  }

  @ParameterizedTest
  @EnumSource
  void waitersException_hasTheSameClassAndCode_butNoDescription(Stub stub) {
    Throwable failure = stub.failure(channel, Status.Code.UNAVAILABLE, CallOptions.DEFAULT);

    Throwable blank = new BlankFailure(failure, List.of()).create();

    assertThat(blank).isNotSameAs(failure).hasSameClassAs(failure);
    assertThat(Status.fromThrowable(blank)).isSameAs(Status.UNAVAILABLE);
  }

  @Test
  void stoppedServer_isAnOverload() throws InterruptedException {
    server.shutdownNow().awaitTermination();

    assertThat(Stub.BLOCKING.failure(channel, Status.Code.OK, CallOptions.DEFAULT))
        .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
  }
}
