/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.ConnectionPolicy;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.ProtocolKeyword;
import io.netty.buffer.ByteBuf;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * A command and the future of its reply. It extends Lettuce's command class to avoid a second
 * future per command.
 */
final class RedisCall<T> extends AsyncCommand<byte[], byte[], T> {
  /*
   * Lettuce calls encode() whenever it writes or resends a command. A command that was never
   * encoded has not left this process, so it has certainly not been executed.
   *
   * A command can end in four ways:
   *   complete()                 a reply has arrived, possibly an error reply
   *   completeExceptionally(t)   no reply will arrive; t may be an error from the handshake of a
   *                              reconnect, which says nothing about this command
   *   cancel()                   the connection was closed
   *   never                      the network silently drops the traffic
   */
  private static final VarHandle OPEN_FIELD_HANDLE;

  static {
    try {
      OPEN_FIELD_HANDLE =
          MethodHandles.lookup().findVarHandle(RedisCall.class, "open", boolean.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  interface Owner {
    /** Called exactly once for each command. */
    void onCallEnded();

    default void onReconnectNeeded() {}

    default void onReplyBytesReceived() {}

    /** Called when a complete reply has arrived, unless it is an error. */
    default void onReply(@Nullable Object reply) {}

    StoreException noReplyException(Throwable cause, boolean mayHaveHappened);
  }

  private final Owner owner;
  private volatile boolean mayHaveBeenSent;
  private boolean needsAsking;

  @SuppressWarnings("UnusedVariable") // True until the call ends; accessed through a VarHandle.
  private volatile boolean open = true;

  RedisCall(
      Owner owner,
      ProtocolKeyword type,
      CommandOutput<byte[], byte[], T> output,
      CommandArgs<byte[], byte[]> args) {
    super(new Command<>(type, output, args));
    this.owner = owner;
  }

  static CommandArgs<byte[], byte[]> newArgs() {
    return new CommandArgs<>(ByteArrayCodec.INSTANCE);
  }

  /** Creates a command from its name and arguments. Nested replies are flattened into one list. */
  static RedisCall<List<byte[]>> of(Owner owner, String... words) {
    CommandArgs<byte[], byte[]> args = newArgs();
    Arrays.stream(words).skip(1).forEach(args::add);
    return new RedisCall<>(owner, CommandType.valueOf(words[0]), new FlatListOutput(), args);
  }

  /**
   * Tells the owner that reply bytes are arriving. Lettuce calls this method for each chunk of a
   * reply. A Netty handler would see the bytes too, but cannot be added to an application's client.
   */
  @Override
  public CommandOutput<byte[], byte[], T> getOutput() {
    if (mayHaveBeenSent) {
      owner.onReplyBytesReceived();
    }
    return super.getOutput();
  }

  /** Marks the command to be preceded by ASKING. Must be called before it is sent. */
  void prependAsking() {
    needsAsking = true;
  }

  boolean needsAsking() {
    return needsAsking;
  }

  @Override
  public void encode(ByteBuf buffer) {
    mayHaveBeenSent = true;
    super.encode(buffer);
  }

  @Override
  public void complete() {
    String error = super.getOutput().getError();
    if (error == null) {
      super.complete();
      return;
    }
    if (ConnectionPolicy.requiresReconnect(error)) {
      owner.onReconnectNeeded();
    }
    completeExceptionally(new RedisReplyException(error));
  }

  @Override
  public boolean complete(T value) {
    owner.onReply(value);
    notifyEndedOnce();
    return super.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable cause) {
    notifyEndedOnce();
    return super.completeExceptionally(
        cause instanceof RedisReplyException || cause instanceof StoreException
            ? cause
            : owner.noReplyException(cause, mayHaveBeenSent));
  }

  @Override
  public void cancel() {
    completeExceptionally(new CancellationException("the connection was closed"));
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    notifyEndedOnce();
    return super.cancel(mayInterruptIfRunning);
  }

  private void notifyEndedOnce() {
    if (OPEN_FIELD_HANDLE.compareAndSet(this, true, false)) {
      owner.onCallEnded();
    }
  }
}
