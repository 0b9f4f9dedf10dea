/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ServerApi;
import com.mongodb.ServerApiVersion;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.bson.RawBsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which failures of MongoDB's real driver count as an overloaded source. The server is a
 * stub.
 */
@Tag("ci")
@Timeout(120)
final class MongoOverloadIT {
  private static final int OP_MSG = 2013;
  private static final int HEADER_BYTES = 21;
  private static final int NO_REPLY = 0;

  @ParameterizedTest
  @CsvSource({
    "'', 50, MongoExecutionTimeoutException, true", // MaxTimeMSExpired
    "timeoutMS=60000, 50, MongoOperationTimeoutException, true",
    "socketTimeoutMS=100, 0, MongoSocketReadTimeoutException, true",
    "replicaSet=absent&serverSelectionTimeoutMS=50, 0, MongoTimeoutException, true",
    "'', 462, MongoQueryException, true", // IngressRequestRateLimitExceeded
    "'', 2, MongoQueryException, false", // BadValue
    "'', 13, MongoQueryException, false" // Unauthorized
  })
  void failedQuery_isAnOverloadOnlyAfterATimeoutOrARateLimit(
      String options, int errorCode, String type, boolean overload) throws IOException {
    ExecutorService threads = Executors.newCachedThreadPool();
    try (var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
        MongoClient client = connect(server.getLocalPort(), options)) {
      threads.execute(() -> serve(server, errorCode, threads));

      Throwable failure =
          catchThrowable(() -> client.getDatabase("shop").getCollection("prices").find().first());

      assertThat(failure.getClass().getSimpleName()).isEqualTo(type);
      assertThat(FailureClassifier.isOverload(failure, List.of())).isEqualTo(overload);
    } finally {
      threads.shutdown();
    }
  }

  private static MongoClient connect(int port, String options) {
    return MongoClients.create(
        MongoClientSettings.builder()
            .applyConnectionString(
                new ConnectionString("mongodb://127.0.0.1:" + port + "/?" + options))
            // With a declared API version, the handshake uses OP_MSG too.
            .serverApi(ServerApi.builder().version(ServerApiVersion.V1).build())
            .build());
  }

  /** Answers queries with the error code, and every other command like a handshake. */
  private static void serve(ServerSocket server, int errorCode, ExecutorService threads) {
    try (Socket socket = server.accept()) {
      threads.execute(() -> serve(server, errorCode, threads));
      var in = new DataInputStream(socket.getInputStream());
      while (true) {
        int length = Integer.reverseBytes(in.readInt());
        int requestId = Integer.reverseBytes(in.readInt());
        in.skipNBytes(HEADER_BYTES - 2 * Integer.BYTES);
        if (!new RawBsonDocument(in.readNBytes(length - HEADER_BYTES)).containsKey("find")) {
          reply(socket, requestId, "{ok: 1, isWritablePrimary: true, maxWireVersion: 21}");
        } else if (errorCode != NO_REPLY) {
          reply(socket, requestId, "{ok: 0, errmsg: 'failed', code: " + errorCode + "}");
        }
      }
    } catch (IOException e) {
      // The client or the server was closed.
    }
  }

  private static void reply(Socket socket, int requestId, String json) throws IOException {
    ByteBuffer body = RawBsonDocument.parse(json).getByteBuffer().asNIO();
    byte[] message = new byte[HEADER_BYTES + body.remaining()];
    ByteBuffer.wrap(message)
        .order(LITTLE_ENDIAN)
        .putInt(message.length)
        .putInt(0)
        .putInt(requestId)
        .putInt(OP_MSG)
        .position(HEADER_BYTES)
        .put(body);
    socket.getOutputStream().write(message);
  }
}
