/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent.ExtraLoad;
import dev.paddock.ConfirmLoads;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Grant.Fill;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.spi.StoreKey;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests an adopted cache's loads by callers that may have an uncommitted change. */
final class UnsharedLoadTest {
  private static final Duration MOMENT = Duration.ofMillis(20);
  private static final Claimant WRITING = Claimant.UNKNOWN.withMayWrite(true);

  private final Fleet fleet = new Fleet();
  private AdoptedNode a = new AdoptedNode(fleet, "a", ConfirmLoads.AUTO);
  private final AdoptedNode b = new AdoptedNode(fleet, "b", ConfirmLoads.AUTO);

  @AfterEach
  void nothingButReceiptsIsLeft() {
    fleet.assertAtRest();
  }

  private Fill fill(Grant grant, String value) {
    Fill fill = a.await(grant.fill(bytes(value), Duration.ofDays(1)));
    fleet.advance(MOMENT);
    return fill;
  }

  private void cacheAndDelete() {
    fill(a.grant("k"), "first");
    fleet.redis.command("DEL", "k");
  }

  private Claim transaction(AdoptedNode node) {
    Claim claim = node.protector.claim(bytes("k"), true, null, WRITING);
    fleet.env.run();
    return claim;
  }

  private Grant ownLoad(Claim claim) {
    assertThat(claim.answer().getNow(null)).isInstanceOf(Grant.class);
    return (Grant) claim.answer().join();
  }

  private String stored() {
    return fleet.redis.state(StoreKey.of("k")).string();
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void missInATransaction_loadsItselfAndOverwritesAnOlderLoadsValue(
      boolean olderEndsFirst, boolean adaptive) {
    a = a.withCache("other", builder -> builder.adaptiveWaiting(adaptive));
    Grant older = b.grant("k");

    Grant own = ownLoad(transaction(a));
    if (olderEndsFirst) {
      fill(older, "old");
    }
    assertThat(fill(own, "new")).isEqualTo(Fill.STORED);
    fill(older, "old");

    assertThat(stored()).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void otherCallers_neitherWaitForATransactionsLoadNorGetItsValue(boolean sameProcess) {
    AdoptedNode other = sameProcess ? a : b;
    Grant own = ownLoad(transaction(a));
    Grant later = ownLoad(other.claim("k"));
    Claim waiter = b.claim("k");

    fill(own, "uncommitted");
    fleet.advance(Duration.ofMillis(300));
    assertThat(waiter.answer()).isNotDone();

    fill(later, "committed");
    assertThat(b.value(waiter)).isEqualTo("committed");
    assertThat(stored()).isEqualTo("committed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void transaction_firstToNoticeAnExternalDelete_runsItsOwnLoad(boolean besideALoad) {
    cacheAndDelete();
    Grant older = besideALoad ? b.grant("k") : null;

    Grant own = ownLoad(transaction(a));

    assertThat(own.isUnshared()).isTrue();
    assertThat(own.followsUnseenDelete()).isTrue();
    fill(own, "new");
    if (besideALoad) {
      fill(older, "old");
    }
    assertThat(stored()).isEqualTo("new");
  }

  @Test
  void concurrentTransactions_eachLoadAndOverwriteAnOlderLoadsValue() {
    Grant older = b.grant("k");
    List<Claim> herd =
        List.of(1, 2, 3, 4).stream()
            .map(each -> a.protector.claim(bytes("k"), true, null, WRITING))
            .toList();
    fleet.env.run();
    fill(older, "old");

    for (Claim claim : herd) {
      Grant own = ownLoad(claim);
      fill(own, "new");
      assertThat(stored()).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @EnumSource(ConfirmLoads.class)
  void transaction_withAnySetting_waitsForNoOtherLoad(ConfirmLoads setting) {
    a = new AdoptedNode(fleet, "c", setting);
    Grant first = b.grant("k");

    Claim claim = transaction(a);

    Grant own = ownLoad(claim);
    fill(first, "old");
    fill(own, "new");
    assertThat(stored()).isEqualTo("new");
  }

  @Test
  void transaction_keyEvictedDuringItsLoad_storesNothing() {
    Grant own = ownLoad(transaction(a));
    fleet.redis.command("DEL", AdoptedForm.leaseKey(bytes("k")), "k");

    assertThat(fill(own, "old")).isEqualTo(Fill.REFUSED);
  }

  @Test
  void transaction_isCountedAsAnExtraLoadOnlyBesideAnotherLoad() {
    Grant alone = ownLoad(transaction(a));
    assertThat(a.node.events(ExtraLoad.class)).isEmpty();

    Grant beside = ownLoad(transaction(a));

    assertThat(a.node.events(ExtraLoad.class))
        .extracting(ExtraLoad::cause)
        .containsExactly(ExtraLoad.Cause.UNSHARED);
    fill(alone, "first");
    fill(beside, "second");
  }
}
