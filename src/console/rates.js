// Derives rates from counters that two polls have seen.

/** @import {Point} from "./chart.js" */

// A poll after a click comes too soon for a rate.
const RATE_MS_MIN = 2000;

/**
 * The growth of a counter in each `unitMs`. A period that is still under way shows what it has so far.
 * @param {Point[]} points @param {number} unitMs @returns {Point[]}
 */
export function growth(points, unitMs) {
  let before = points[0];
  return points.flatMap(
    /** @returns {Point[]} */ ([time, value]) => {
      const [since, old] = before;
      if (time - since < RATE_MS_MIN) return [];
      before = [time, value];
      const units = Math.max(1, (time - since) / unitMs);
      return [[time, value === null || old === null ? null : Math.max(0, value - old) / units]];
    },
  );
}

/** Holds the counters of the last poll only. */
export class Rates {
  /** @type {Map<string, number | null>} */
  #last = new Map();
  #timeMs = 0;

  /**
   * The growth per second of each counter that the last poll had, too.
   * @param {[string, number | null][]} counters @returns {Map<string, number>}
   */
  next(counters) {
    const seconds = (performance.now() - this.#timeMs) / 1000;
    const rates = new Map();
    for (const [name, value] of counters) {
      const before = this.#last.get(name) ?? null;
      if (value !== null && before !== null && value >= before) rates.set(name, (value - before) / seconds);
    }
    this.#last = new Map(counters);
    this.#timeMs = performance.now();
    return rates;
  }
}
