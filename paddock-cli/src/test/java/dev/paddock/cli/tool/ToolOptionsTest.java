/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.paddock.cli.PaddockCommand;
import dev.paddock.cli.cache.CacheCommand;
import dev.paddock.cli.common.Certificates;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.doctor.DoctorCommand;
import dev.paddock.cli.lease.LeaseCommand;
import dev.paddock.cli.process.Json;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisURI;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

/** Tests the validation of the options that all operator commands share, without a server. */
final class ToolOptionsTest {
  @Command
  static final class Holder {
    @Mixin AddressOptions where = new AddressOptions();
  }

  private static AddressOptions parsed(Map<String, String> environment, String... args) {
    Holder holder = new Holder();
    new CommandLine(holder).parseArgs(args);
    holder.where.environment(environment);
    return holder.where;
  }

  private static RedisCredentials credentials(RedisURI uri) {
    return uri.getCredentialsProviderAsync().resolveCredentialsAsync().toCompletableFuture().join();
  }

  @Test
  void address_fromEnvironmentVariables_usesThePasswordButNeverPrintsIt() {
    Map<String, String> environment =
        Map.of(
            AddressOptions.URI_VARIABLE, "redis://host1:1,host2:2",
            AddressOptions.PASSWORD_VARIABLE, "ge/h:e@im");
    Address address = parsed(environment, "--user", "shop").address();
    assertThat(address.redisUris()).hasSize(2);
    for (RedisURI uri : address.redisUris()) {
      assertThat(credentials(uri).getUsername()).isEqualTo("shop");
      assertThat(credentials(uri).getPassword()).containsExactly("ge/h:e@im".toCharArray());
    }
    assertThat(address.displayName()).isEqualTo("host1:1,host2:2");
    assertThat(address).hasToString("host1:1,host2:2");
  }

  @ParameterizedTest
  @CsvSource({
    "redis://shop@host:1, , redis://shop:geheim@host:1",
    "redis://shop@host:1, shop, redis://shop:geheim@host:1",
    "redis://shop:@host:1, , redis://shop:geheim@host:1",
    "'redis-sentinel://shop@host:1,host:2#m', , 'redis-sentinel://shop:geheim@host:1,host:2#m'",
    "redis://:own@host:1, shop, redis://shop:own@host:1",
  })
  void usernameInTheUri_isNotMistakenForThePassword(String uri, String user, String whole) {
    Map<String, String> environment = Map.of(AddressOptions.PASSWORD_VARIABLE, "geheim");
    String[] args = user == null ? new String[0] : new String[] {"--user", user};
    AddressOptions options = parsed(environment, args);
    RedisCredentials expected =
        credentials(Address.of(whole, null, null, Certificates.OF_JVM).redisUris().get(0));
    RedisCredentials found = credentials(options.parseAddress("--redis", uri).redisUris().get(0));
    assertThat(found.getUsername()).isEqualTo("shop").isEqualTo(expected.getUsername());
    assertThat(found.getPassword()).containsExactly(expected.getPassword());
  }

  @ParameterizedTest
  @CsvSource({
    "--redis=redis://shop@host, a user and no password",
    "--redis=redis://shop:@host, a user and no password",
    "--redis=redis://host --user=shop, a user and no password",
    "--redis=redis://shop:geheim@host --user=app, both in the URI and separately",
  })
  void username_withoutAPasswordOrConflictingWithTheUri_isRejected(String args, String reason) {
    assertThatExceptionOfType(ParameterException.class)
        .isThrownBy(() -> parsed(Map.of(), args.split(" ", -1)).address())
        .withMessageContaining(reason)
        .withMessageNotContaining("shop");
  }

  @Test
  void passwordInTheUri_overridesTheEnvironmentVariable() {
    Map<String, String> environment = Map.of(AddressOptions.PASSWORD_VARIABLE, "other");
    Address address = parsed(environment, "--redis", "redis://:own@host:1").address();
    assertThat(credentials(address.redisUris().get(0)).getPassword())
        .containsExactly("own".toCharArray());
    assertThat(address.displayName()).isEqualTo("host:1");
  }

  @Test
  void redlockAddress_isParsedFromAUriListOrARedlockUri() {
    Address list =
        parsed(Map.of(), "--redlock", "redis://a:1", "redis://b:2", "redis://c:3").address();
    Address one = parsed(Map.of(), "--redis", "redlock://a:1,b:2,c:3").address();
    for (Address address : List.of(list, one)) {
      assertThat(address.isRedlock()).isTrue();
      assertThat(address.displayName()).isEqualTo("a:1,b:2,c:3");
      assertThat(address.inspectionStore(Duration.ofMinutes(1))).isNotNull();
    }
    assertThatExceptionOfType(IllegalArgumentException.class)
        .isThrownBy(one::cacheStore)
        .withMessageContaining("no cached values");
  }

  @ParameterizedTest
  @CsvSource({
    "200ms,200,200 ms",
    "1.5s,1500,1.5 s",
    "90s,90000,1 min 30 s",
    "5m,300000,5 min",
    "2h,7200000,2 h",
    "1.5h,5400000,1 h 30 min",
    "7d,604800000,7 d",
    "0ms,0,0 ms"
  })
  void duration_isParsedAndFormatted(String text, long millis, String shown) {
    assertThat(new Durations().convert(text)).hasMillis(millis);
    assertThat(Durations.format(Duration.ofMillis(millis))).isEqualTo(shown);
  }

  @ParameterizedTest
  @CsvSource({"5", "-1s", "s", "1w"})
  void duration_malformed_isRejected(String text) {
    assertThatExceptionOfType(TypeConversionException.class)
        .isThrownBy(() -> new Durations().convert(text))
        .withMessageContaining("is \"" + text + "\"");
  }

  private static Ran refused(String... words) {
    Object command =
        switch (words[0]) {
          case "doctor" -> new DoctorCommand();
          case "lease" -> new LeaseCommand();
          default -> new CacheCommand();
        };
    return Ran.run(command, List.of(words).subList(1, words.length).toArray(new String[0]));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "doctor --redis=http://:geheim@h|it does not begin with redis://",
        "doctor --redis=redis://:geheim@h/x|not a database number",
        "doctor --redis=redis://h --redlock redis://g|mutually exclusive",
        "doctor --redlock=redis-sentinel://h:1#m|cannot use Sentinel",
        "doctor --redis=redis://h --for=values|must be any of cache,",
        "doctor --redis=redlock://a:1,b:1,c:1 --for=cache|stores only leases, not cached values",
        "doctor --redis=redis://h --pings=0|from 1 to 100000",
        "doctor --redis=redis://h --timeout=1|200ms, 1.5s",
        "doctor --redis=redis://h --timeout=6m|from 10ms to 5m",
        "doctor --redis=redis://h --ask-password|needs a terminal",
        "doctor --redis=rediss://127.0.0.1:1 --cert=pom.xml|both --cert and --key",
        "doctor --redis=rediss://127.0.0.1:1 --cert=missing --key=missing|--cert must name",
        "doctor --redis=rediss://127.0.0.1:1 --cacert=pom.xml|--cacert must name",
        "doctor --redis=redis://127.0.0.1:1 --cacert=pom.xml|need a URI with TLS",
        "lease|show, watch, list, release, jobs, status or bootstrap",
        "lease jobs --redis=etcd://u:geheim@127.0.0.1:1|no record of jobs on etcd",
        "lease jobs --redis=zookeeper://127.0.0.1:1|no record of jobs on etcd, ZooKeeper",
        "lease jobs --redis=redlock://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3|or a Redlock",
        "lease jobs --redlock redis://:geheim@127.0.0.1:1|or a Redlock",
        "lease jobs --redis=redis://127.0.0.1:1 --scan-keys=0|at least 1",
        "lease show --redis=redis://h|NAME",
        "lease show --redlock redis://:geheim@h redis://g -- x|3 servers at least",
        "lease watch x --redis=redis://h --every=1ms|at least 10ms",
        "lease release x --redis=redis://h|--owner ID, or --force",
        "lease release x --redis=redis://h --owner=X|32 hexadecimal digits",
        "lease release x --redis=redis://h --owner=6f1ed002ab5595859014ebf0951522d9 --yes|applies only to --force",
        "cache|missing command: show, invalidate or watch",
        "cache show posts --redis=redis://h|KEY",
        "cache invalidate posts --redis=redis://h|one of KEY, --tag TAG and --all",
        "cache invalidate posts 1 --tag=x --redis=redis://h|one of KEY, --tag TAG and --all",
        "cache invalidate posts --tag=x --stale --redis=redis://h|require a KEY",
        "cache show posts 1 --redis=redlock://a:1,b:1,c:1|no cached values"
      })
  void invalidArguments_exitWithAUsageErrorThatGivesTheReasonButNotThePassword(
      String line, String reason) {
    Ran ran = refused(line.split(" ", -1));
    assertThat(ran.err()).contains(reason).doesNotContain("geheim");
    assertThat(ran.out()).doesNotContain("geheim");
    assertThat(ran.exitCode()).isEqualTo(ExitCodes.USAGE);
  }

  @ParameterizedTest
  @CsvSource({"show,--json", "watch,--for=1ms", "release,--force"})
  void leaseName_withAControlCharacter_isAUsageErrorThatNamesIt(String command, String option) {
    Ran ran = refused("lease", command, "nightly\r", option);
    assertThat(ran.err()).contains("NAME: ", "U+000D CARRIAGE RETURN");
    assertThat(ran.exitCode()).isEqualTo(ExitCodes.USAGE);
  }

  @Test
  void commands_allHaveExamplesAndExitCodesInTheirHelp() {
    for (Object command :
        List.of(
            new DoctorCommand(), new LeaseCommand(), new CacheCommand(), new CompletionCommand())) {
      CommandLine line = new CommandLine(command);
      assertThat(line.getUsageMessage()).contains("Examples:");
      if (line.getSubcommands().isEmpty()) {
        assertThat(line.getUsageMessage()).contains("Exit code:");
      }
      for (CommandLine sub : line.getSubcommands().values()) {
        assertThat(sub.getUsageMessage()).contains("Examples:", "Exit code:");
      }
    }
  }

  @Test
  void completion_printsAScriptForBash_andRejectsUnsupportedShells() {
    Ran bash = Ran.run(new CompletionCommand(), "bash");
    assertThat(bash.exitCode()).isZero();
    assertThat(bash.out())
        .startsWith("#!/usr/bin/env bash")
        .contains("complete -F", "bashcompinit", "\"bash\" \"zsh\"")
        .contains("--mutations", "--plot");
    Ran other = Ran.run(new CompletionCommand(), "fish");
    assertThat(other.exitCode()).isEqualTo(ExitCodes.USAGE);
    assertThat(other.err()).contains("must be bash or zsh, is \"fish\"");
  }

  /** Reads each command's help file, which a test in its own module keeps up to date. */
  @ParameterizedTest
  @CsvSource({"benchmark,tools/paddock-benchmarks", "simulate,tools/paddock-simulation"})
  void shellCompletion_forCommandsOfOtherModules_listsExactlyTheOptionsInTheirHelpText(
      String command, String module) throws IOException {
    Map<String, Boolean> options = new TreeMap<>();
    Pattern line = Pattern.compile("(?m)^ {1,6}(?:-\\w, )?(--[a-z-]+)(=?)");
    Matcher matcher = line.matcher(Files.readString(Path.of("..", module, "help.txt")));
    while (matcher.find()) {
      options.put(matcher.group(1), !matcher.group(2).isEmpty());
    }
    assertThat(CompletionCommand.LAUNCHER_OPTIONS.get(command)).isEqualTo(options);
  }

  /** These commands have no help file, so their options are read from the code that parses them. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "test; build/test.sh; (--[a-z-]+)(?=\\)| \\|)",
        "explore; build/explore.sh; (--[a-z-]+)(?=\\)| \\|)",
        "soak; paddock; = (--[a-z-]+) ]",
        "soak; tools/paddock-soak/src/main/java/dev/paddock/soak/SoakCommand.java; names = .(--[a-z-]+)",
        "example; examples/trending-posts/src/test/java/dev/paddock/examples/trending/fleet/Example.java; names = .(--[a-z-]+)"
      })
  void completion_ofALauncherCommand_hasAllItsOptions(String command, String source, String option)
      throws IOException {
    List<String> parsed =
        Pattern.compile(option)
            .matcher(Files.readString(Path.of("..", source)))
            .results()
            .map(match -> match.group(1))
            .toList();
    String script = Ran.run(new PaddockCommand(), "completion", "bash").out();
    int start = script.indexOf("function _picocli_paddock_" + command + "()");
    String function = script.substring(start, script.indexOf("\n}", start));

    assertThat(parsed).isNotEmpty().isSubsetOf(function.split("[^a-z-]+", -1));
  }

  @Test
  void output_notATerminal_hasNoColorsProgressOrPrompts() {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Terminal plain = new Terminal(new PrintWriter(out), new PrintWriter(err), false, false);
    plain.showProgress("half");
    plain.printStyled("", "fg(red)", "text", "");
    assertThat(plain.confirm("really?")).isNull();
    assertThat(out.toString()).isEqualTo("text" + System.lineSeparator());
    assertThat(err.toString()).isEmpty();

    Terminal terminal = new Terminal(new PrintWriter(out), new PrintWriter(err), true, true);
    terminal.showProgress("half");
    assertThat(err.toString()).startsWith("\rhalf");
    terminal.printStyled("", "fg(red)", "text", "");
    assertThat(out.toString()).contains("\u001B[31mtext");
  }

  @Test
  void output_withControlCharactersOrMarkup_hasOnlyItsOwnColors() {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Terminal terminal = new Terminal(new PrintWriter(out), new PrintWriter(err), true, true);
    String key = "a\033[31m\233\177\r\n|@@|red b|@";

    terminal.println(Json.write(key));
    assertThat(Json.read(out.toString(), String.class)).isEqualTo(key);
    terminal.println(key);
    terminal.printStyled(key, "bold", key, key);
    terminal.showProgress(key);
    terminal.printError(key);

    assertThat(out.toString().replace("\033[1m", "").replace("\033[0m", "").lines())
        .hasSize(3)
        .allSatisfy(line -> assertThat(line).doesNotContainPattern("\\p{Cc}"));
    assertThat(err.toString()).contains("a\\u001b[31m").doesNotContain("\033", "\233", "\177");
  }

  @Test
  void clientLog_withControlCharacters_replacesThem() {
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      LoggerFactory.getLogger("io.lettuce").warn("a\033[2J", new IOException("b\033[2J"));
    } finally {
      System.setErr(original);
    }
    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("a?[2J", "b?[2J", "\n\tat ")
        .doesNotContain("\033");
  }
}
