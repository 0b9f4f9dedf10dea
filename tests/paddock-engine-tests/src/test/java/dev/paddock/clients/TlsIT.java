/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS with a certificate that is valid only for 127.0.0.1. */
@Tag("ci")
final class TlsIT extends ClientSuite {
  private static SelfSignedCertificate certificate;

  @BeforeAll
  static void issue(@TempDir Path folder) {
    certificate = SelfSignedCertificate.in(folder);
  }

  @Test
  void untrustedIssuerOrWrongHostName_failsToConnectUnlessVerifyPeerRelaxesTheCheck()
      throws IOException {
    String port = freePort();
    start(port);
    assertThatThrownBy(() -> cache("valkeys://127.0.0.1:" + port))
        .hasMessageContaining("TLS failed");
    assertCaches(cache("rediss://localhost:" + port + "?verifyPeer=NONE").build(), "k");

    trustTheIssuer();

    assertLocks(lock("valkeys://127.0.0.1:" + port), "job");
    assertThatThrownBy(() -> cache("rediss://localhost:" + port))
        .hasMessageContaining("TLS failed");
    assertCaches(cache("rediss://localhost:" + port + "?verifyPeer=CA").build(), "k");
  }

  @Test
  void clusterThatAnnouncesAnotherName_failsWithTheTlsError() throws IOException {
    String port = freePort();
    RedisServerProcess node =
        start(
            port,
            "--cluster-enabled",
            "yes",
            "--tls-cluster",
            "yes",
            "--tls-ca-cert-file",
            certificate.certificate().toString(),
            "--cluster-port",
            freePort(),
            "--cluster-announce-ip",
            "localhost");
    node.console().command("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
    until(() -> node.console().text("CLUSTER", "INFO").contains("cluster_state:ok"));
    trustTheIssuer();
    assertLocks(lock("rediss://127.0.0.1:" + port + "?verifyPeer=CA"), "job");

    assertThatThrownBy(() -> lock("rediss://127.0.0.1:" + port))
        .hasMessageContaining("TLS failed")
        .hasMessageContaining("localhost");
  }

  private RedisServerProcess start(String tlsPort, String... more) {
    List<String> settings = new ArrayList<>(List.of(more));
    settings.addAll(List.of("--tls-port", tlsPort, "--tls-auth-clients", "no"));
    settings.addAll(List.of("--tls-cert-file", certificate.certificate().toString()));
    settings.addAll(List.of("--tls-key-file", certificate.key().toString()));
    Path program;
    try {
      program = RedisServerProcess.installed();
    } catch (IllegalStateException e) {
      return abort("no redis-server is installed");
    }
    try {
      return closing(RedisServerProcess.start(program, settings.toArray(String[]::new)));
    } catch (IllegalStateException e) {
      if (String.valueOf(e.getMessage()).matches("(?s).*>>> 'tls-[^\\n]*\\s+Bad directive.*")) {
        return abort("the installed redis-server was built without TLS");
      }
      throw e;
    }
  }

  private void trustTheIssuer() {
    set("javax.net.ssl.trustStore", certificate.store().toString());
    set("javax.net.ssl.trustStorePassword", SelfSignedCertificate.STORE_PASSWORD);
  }

  private void set(String property, String value) {
    String before = System.setProperty(property, value);
    closing(() -> System.getProperties().compute(property, (name, current) -> before));
  }
}
