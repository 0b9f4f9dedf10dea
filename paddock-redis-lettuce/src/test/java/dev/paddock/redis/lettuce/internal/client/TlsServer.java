/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static org.junit.jupiter.api.Assumptions.abort;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import java.io.IOException;
import java.nio.file.Path;

/** A Redis with a second port for TLS, and a self-signed certificate. */
record TlsServer(RedisServerProcess process, int tlsPort, Path certificate) {
  /** Aborts the test without an installed redis-server that has TLS, which the bundled lacks. */
  static TlsServer start(Path folder) throws IOException {
    Path program;
    try {
      program = RedisServerProcess.installed();
    } catch (IllegalStateException e) {
      return abort("no redis-server is installed, and the bundled one has no TLS");
    }
    SelfSignedCertificate certificate = SelfSignedCertificate.in(folder);
    int tlsPort = Ports.reserve();
    try {
      RedisServerProcess process =
          RedisServerProcess.start(
              program,
              "--tls-port",
              Integer.toString(tlsPort),
              "--tls-cert-file",
              certificate.certificate().toString(),
              "--tls-key-file",
              certificate.key().toString(),
              "--tls-auth-clients",
              "no");
      return new TlsServer(process, tlsPort, certificate.certificate());
    } catch (IllegalStateException e) {
      if (String.valueOf(e.getMessage()).contains("Bad directive")) {
        abort("the installed redis-server was built without TLS");
      }
      throw e;
    }
  }
}
