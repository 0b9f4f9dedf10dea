// Adjusts the settings that depend on others, without forgetting what the user chose.
import { experimentOf } from './experiments.js';
import { fitLease, topologiesOf } from './settings.js';

/** @import { Settings } from './experiments.js' */

/** An experiment or a fault may rule out a choice, which returns as soon as it is possible again. */
export class Choices {
  /** @param {Settings} settings */
  constructor(settings) {
    this.topology = settings.topology;
    this.leaseMillis = settings.leaseMillis;
    /** A custom run takes any lease, so it gets the one that the user saw when last editing the lease or the load. */
    this.customLeaseMillis = settings.leaseMillis;
  }

  /**
   * Adjusts the settings after the user has changed one of them.
   * @param {Settings} s
   * @param {string} changed the name of that setting
   */
  adjust(s, changed) {
    if (changed === 'topology') this.topology = s.topology;
    const possible = topologiesOf(s, experimentOf(s));
    s.topology = possible.includes(this.topology) ? this.topology : possible[0];

    const custom = s.experiment === 'free';
    if (changed === 'leaseMillis') this.leaseMillis = s.leaseMillis;
    else if (custom) s.leaseMillis = this.customLeaseMillis;
    else if (changed === 'experiment' || changed === 'loadMillis') s.leaseMillis = fitLease({ ...s, leaseMillis: this.leaseMillis });
    if (changed === 'leaseMillis' || changed === 'loadMillis') this.customLeaseMillis = s.leaseMillis;
  }
}
