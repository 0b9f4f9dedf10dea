/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import picocli.CommandLine.Command;

/**
 * The entry point of a worker JVM. It reads requests from standard input and writes replies to
 * standard output. It exits when its input ends, so it never outlives the coordinator.
 */
@Command(name = "worker", hidden = true)
final class WorkerCommand implements Callable<Integer> {
  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintStream output = System.out;
    // Reserve standard output for the replies.
    System.setOut(System.err);
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    String first = lines.readLine();
    if (first == null || !(Json.read(first, Order.class) instanceof Order.Hello hello)) {
      return 0;
    }
    BlockingQueue<Order> orders = new LinkedBlockingQueue<>();
    Thread reader = new Thread(() -> readOrders(lines, orders, hello.redisPids()), "orders");
    reader.setDaemon(true);
    reader.start();
    try (Worker worker = new Worker(hello.redisUri())) {
      output.println(Json.write(new Report.Ready()));
      output.flush();
      for (Order order = orders.take(); !(order instanceof Order.Bye); order = orders.take()) {
        output.println(Json.write(worker.carryOut(order)));
        output.flush();
      }
    }
    return 0;
  }

  /** Reads on its own thread, to notice the end of the input even during a long request. */
  private static void readOrders(
      BufferedReader lines, BlockingQueue<Order> orders, List<Long> redisPids) {
    try {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        Order order = Json.read(line, Order.class);
        orders.add(order);
        if (order instanceof Order.Bye) {
          return;
        }
      }
    } catch (IOException e) {
      // Treat a read error as the end of the input.
    }
    outlive(redisPids);
  }

  /** Stops the Redis servers and halts this JVM, after the coordinator has died. */
  private static void outlive(List<Long> redisPids) {
    for (long pid : redisPids) {
      ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
    }
    Runtime.getRuntime().halt(1);
  }
}
