/**
 * Implements {@code paddock lab}, a local web page that charts the demo's experiments live. {@code
 * LabServer} serves the page and its API, and {@code RunQueue} queues experiments for {@link
 * dev.paddock.cli.demo.LiveDemo}. The page's sources are in {@code paddock-demo/web}.
 *
 * <p>The charts show every phase of an experiment, but the numbers cover only the phase that
 * decides whether it passes. The page computes when locks and leases expire. Events that the
 * workers send can arrive late, or be lost when a worker is killed. Sending them also makes waits
 * slightly longer than in the demo. The label "Lease in doubt, then renewed" means that a stalled
 * holder reported LeaseLost, but no other process took its lease.
 */
@NullMarked
package dev.paddock.cli.lab;

import org.jspecify.annotations.NullMarked;
