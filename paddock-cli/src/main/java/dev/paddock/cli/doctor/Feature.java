/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.doctor;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** A feature that {@code --for} accepts, with its ACL rules. PREFIX stands for the key prefix. */
enum Feature {
  CACHE(
      "~PREFIX* ~pdk:{*}:PREFIX* &pdk:{*}:PREFIX* &pdk:changes:PREFIX* +get +mget"
          + " +set +getrange +setrange +strlen"),
  NEAR_CACHE("~pdk:changes:PREFIX*"),
  TAGS(
      "~pdk:changes:PREFIX* ~pdk:tag:PREFIX* ~pdk:all:PREFIX*"
          + " ~pdk:{*}:pdk:tag:PREFIX* ~pdk:{*}:pdk:all:PREFIX*"),
  LOAD_LIMIT("~pdk:limit:{*} &pdk:limit:{*}"),
  SPRING(
      "~pdk:adopted:{*}:PREFIX* &pdk:adopted:{*}:PREFIX* ~pdk:adopted:signal:*"
          + " ~pdk:adopted:{*}:pdk:adopted:signal:* &pdk:adopted:{*}:pdk:adopted:signal:*"
          + " +keys +scan +unlink +exists +setex +psetex +setnx +getex"),
  OUTBOX("~pdk:outbox:changes +hget +hset +hdel"),
  LEASES("~pdk:lease:{*} ~pdk:lease:{*}:* &pdk:lease:{*}:* +get +set +incr +hmget +hset"),
  FENCES("~PREFIX* ~pdk:fence:{*}:PREFIX* +get +set +hmget +hset"),
  REDLOCK("~pdk:{redlock}:* &pdk:{redlock}:* +hget +hmget +hgetall +hset +hincrby +hdel"),
  SENTINEL("+role"),
  CLUSTER(
      // Include CLUSTER INFO for Spring Boot's health check, and READONLY for reads from replicas.
      "+asking +readonly +dbsize +client|setname +cluster|info +cluster|nodes +cluster|myid"
          + " +cluster|slots +spublish +ssubscribe +sunsubscribe"),
  DATABASE("+select"),
  CLIENT_NAME("+client|setname"),
  TOOLS(
      "~pdk:tag:PREFIX* ~pdk:all:PREFIX* +scan +dbsize +type +exists +hget"
          + " +config|get +script|exists +cluster|info"
          + " +cluster|keyslot");

  static final String COMMON_RULES =
      "~pdk:probe:{*} +eval +evalsha +time +info +ping +del +pttl +pexpire +publish +subscribe"
          + " +unsubscribe";

  /** The rules that {@link #NEAR_CACHE} adds for an adopted cache, which needs {@link #SPRING}. */
  static final String TRACKING_RULES = "~pdk:near:* +client|tracking";

  /** If {@code --for} names only these features, the default features are selected as well. */
  private static final Set<Feature> ADD_ON_FEATURES =
      Set.of(SENTINEL, CLUSTER, DATABASE, CLIENT_NAME, TOOLS);

  final String rules;

  Feature(String rules) {
    this.rules = rules;
  }

  String option() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Parses the values of {@code --for} and adds the features that they depend on. Also adds the
   * defaults if nothing outside {@link #ADD_ON_FEATURES} is selected.
   */
  static Set<Feature> parse(List<String> names, List<Feature> defaults, boolean redlock) {
    Set<Feature> chosen = redlock ? EnumSet.of(REDLOCK) : EnumSet.noneOf(Feature.class);
    for (String name : names) {
      chosen.addAll(byName(name.strip().toLowerCase(Locale.ROOT)));
    }
    if (ADD_ON_FEATURES.containsAll(chosen)) {
      chosen.addAll(defaults);
    }
    if (chosen.contains(OUTBOX)) {
      chosen.add(SPRING);
    }
    if (chosen.contains(SPRING)) {
      chosen.add(TAGS);
    }
    if (chosen.contains(TAGS) || chosen.contains(NEAR_CACHE) || chosen.contains(LOAD_LIMIT)) {
      chosen.add(CACHE);
    }

    if (redlock) {
      if (chosen.contains(CACHE)) {
        throw new IllegalArgumentException("a Redlock stores only leases, not cached values");
      }
      chosen.remove(LEASES);
    }
    return chosen;
  }

  private static List<Feature> byName(String name) {
    if (name.equals("both")) {
      return List.of(CACHE, LEASES);
    }
    for (Feature feature : values()) {
      if (feature.option().equals(name)) {
        return List.of(feature);
      }
    }
    throw new IllegalArgumentException(
        "must be any of " + String.join(", ", new Names()) + ", is \"" + name + "\"");
  }

  static final class Names implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Arrays.stream(values()).map(Feature::option).iterator();
    }
  }
}
