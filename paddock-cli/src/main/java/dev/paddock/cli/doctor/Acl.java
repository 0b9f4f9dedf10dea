/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The minimal ACL for some features and key prefixes. */
record Acl(Set<Feature> features, List<String> prefixes, boolean shardedChannels) {
  /** The sharded pub/sub commands, which Redis 6 rejects in an ACL. */
  private static final Set<String> SHARDED_PUBSUB_RULES =
      Set.of("+spublish", "+ssubscribe", "+sunsubscribe");

  /** Returns whether the features include an adopted cache's near cache. */
  boolean usesTracking() {
    return features.contains(Feature.NEAR_CACHE) && features.contains(Feature.SPRING);
  }

  /** Returns the rules, with the PREFIX placeholder not yet replaced by a key prefix. */
  List<String> ruleTemplates() {
    return Stream.concat(
            usesTracking()
                ? Stream.of(Feature.COMMON_RULES, Feature.TRACKING_RULES)
                : Stream.of(Feature.COMMON_RULES),
            features.stream().sorted().map(feature -> feature.rules))
        .flatMap(rules -> Arrays.stream(rules.split(" ", -1)))
        .filter(rule -> shardedChannels || !SHARDED_PUBSUB_RULES.contains(rule))
        .distinct()
        .toList();
  }

  /**
   * Substitutes the escaped prefix into a rule. Spaces, control characters and quotes become {@code
   * ?}, because ACL patterns or redis-cli cannot take them.
   */
  static String rule(String template, String prefix) {
    return template.replace(
        "PREFIX",
        prefix.replaceAll("[*?\\[\\]\\\\]", "\\\\$0").replaceAll("[\\p{Cntrl} \"']", "?"));
  }

  /** Returns the ACL SETUSER command. It sets no password, so that nobody deploys a placeholder. */
  String command() {
    List<String> rules =
        ruleTemplates().stream()
            .flatMap(template -> prefixes.stream().map(prefix -> rule(template, prefix)))
            .distinct()
            .sorted(Comparator.comparingInt(rule -> "~&+".indexOf(rule.charAt(0))))
            .toList();
    // If ~* is present, omit the other key patterns, because Redis rejects any that follow it.
    boolean allKeys = rules.contains("~*");
    return rules.stream()
        .filter(rule -> !allKeys || !rule.startsWith("~") || rule.equals("~*"))
        .collect(Collectors.joining(" ", "ACL SETUSER paddock on resetchannels ", ""));
  }

  /**
   * Returns how severe a pub/sub failure is. With near caches or tags it is a fault, because
   * outdated values would be served. Otherwise it is a warning, because waiters can poll.
   */
  Finding.Level pubSubFailureLevel() {
    return features.contains(Feature.NEAR_CACHE) || features.contains(Feature.TAGS)
        ? Finding.Level.FAULT
        : Finding.Level.WARNING;
  }
}
