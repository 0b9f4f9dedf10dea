/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.cache.CacheCommand;
import dev.paddock.cli.lease.LeaseCommand;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Ran;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.SelfSignedCertificate;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands against servers that ask for a client certificate, as Redis does by default.
 */
@Tag("ci")
final class ClientCertificateIT {
  private static final String KEY_STORE = "javax.net.ssl.keyStore";
  private static final String KEY_STORE_PASSWORD = "javax.net.ssl.keyStorePassword";
  private static final String ADVICE = "pass the certificate with --cert and --key";
  private static final List<RedisServerProcess> SERVERS = new ArrayList<>();

  private static SelfSignedCertificate trusted;
  private static String uri;

  @BeforeAll
  static void start(@TempDir Path folder) {
    trusted = SelfSignedCertificate.in(folder);
    uri = startServer("TLSv1.3");
  }

  @AfterAll
  static void stop() {
    SERVERS.forEach(RedisServerProcess::close);
  }

  @AfterEach
  void forgetKeyStore() {
    System.clearProperty(KEY_STORE);
    System.clearProperty(KEY_STORE_PASSWORD);
  }

  private static String startServer(String protocol) {
    String port = Integer.toString(Ports.reserve());
    List<String> settings = new ArrayList<>(List.of(DoctorIT.WELL));
    settings.addAll(List.of("--tls-port", port, "--tls-protocols", protocol));
    settings.addAll(List.of("--tls-cert-file", trusted.certificate().toString()));
    settings.addAll(List.of("--tls-key-file", trusted.key().toString()));
    settings.addAll(List.of("--tls-ca-cert-file", trusted.certificate().toString()));
    SERVERS.add(DoctorIT.startWithTls(settings));
    return "rediss://127.0.0.1:" + port;
  }

  private static Ran run(Object command, List<String> credentials, String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(credentials);
    all.addAll(List.of("--cacert=" + trusted.certificate(), "--timeout=1m"));
    return Ran.run(command, all.toArray(String[]::new));
  }

  private static Ran doctor(String uri, List<String> credentials) {
    return run(
        new DoctorCommand(), credentials, "--redis", uri, "--pings=1", "--command-timeout=1h");
  }

  private static List<String> files(SelfSignedCertificate client) {
    return List.of("--cert=" + client.certificate(), "--key=" + client.key());
  }

  @Test
  void pemFiles_letDoctorLeaseAndCacheConnect() {
    assertThat(doctor(uri, files(trusted)).all()).contains("All is well.");
    assertThat(run(new LeaseCommand(), files(trusted), "show", "x", "--redis", uri).all())
        .contains("x: free", "no waiters");
    assertThat(run(new CacheCommand(), files(trusted), "show", "posts", "1", "--redis", uri).all())
        .contains("posts:1: nothing is stored");
  }

  @Test
  @Tag("full")
  void pemFiles_letARedlockBeBootstrapped() {
    String[] args = {
      "bootstrap",
      "--new-servers",
      "--redlock",
      uri + "/1",
      startServer("TLSv1.3"),
      startServer("TLSv1.3")
    };

    Ran ran = run(new LeaseCommand(), files(trusted), args);

    assertThat(ran.exitCode()).as(ran.all()).isZero();
  }

  @Test
  void keyStoreOfTheJvm_letsTheDoctorConnect() {
    System.setProperty(KEY_STORE, trusted.store().toString());
    System.setProperty(KEY_STORE_PASSWORD, SelfSignedCertificate.STORE_PASSWORD);

    assertThat(doctor(uri, List.of()).all()).contains("All is well.");
  }

  @Test
  void wrongKeyStorePassword_isAUsageErrorThatDoesNotShowIt() {
    System.setProperty(KEY_STORE, trusted.store().toString());
    System.setProperty(KEY_STORE_PASSWORD, "geheim");

    Ran ran = doctor(uri, List.of());

    assertThat(ran.all()).contains("cannot read the key store").doesNotContain("geheim");
    assertThat(ran.exitCode()).isEqualTo(ExitCodes.USAGE);
  }

  @Test
  void fileWithoutAKey_isAUsageError() {
    Ran ran = doctor(uri, List.of("--cert=" + trusted.certificate(), "--key=" + trusted.store()));

    assertThat(ran.err()).contains("--key must name", "openssl pkcs8");
    assertThat(ran.exitCode()).isEqualTo(ExitCodes.USAGE);
  }

  @Test
  void missingCertificate_isNamedAsTheCause() {
    assertBlames(doctor(uri, List.of()), "requires a client certificate");
    assertBlames(doctor(startServer("TLSv1.2"), List.of()), "requires a client certificate");
    assertBlames(
        run(new LeaseCommand(), List.of(), "show", "x", "--redis", uri),
        "requires a client certificate");
  }

  @Test
  void certificateOfAnotherIssuer_isNamedAsTheCause(@TempDir Path folder) {
    assertBlames(
        doctor(uri, files(SelfSignedCertificate.in(folder))), "refuses the client certificate");
  }

  @Test
  void unknownIssuerOfTheServer_namesTheOption() {
    Ran ran = Ran.run(new LeaseCommand(), "show", "x", "--redis", uri, "--timeout=1m");

    assertThat(ran.all().replaceAll("\\s+", " ")).contains("pass its certificate with --cacert");
  }

  private static void assertBlames(Ran ran, String cause) {
    assertThat(ran.all().replaceAll("\\s+", " "))
        .contains(cause, ADVICE)
        .doesNotContain("trust store");
  }
}
