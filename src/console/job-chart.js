// The overview's chart of the tries that have succeeded and failed, in all queues.
import { Chart } from "./chart.js";
import { count, rounded } from "./format.js";

/** @import {Sample} from "#api" */

export class JobChart extends Chart {
  /** @param {number} gapMs */
  constructor(gapMs) {
    super("Jobs per second", rounded, gapMs);
  }

  /** @param {Sample[][]} brokers the samples of each @param {number} intervalMs @param {boolean} haveAllAnswered */
  showSamples(brokers, intervalMs, haveAllAnswered) {
    const samples = brokers.flat().filter(({ failed }) => failed !== undefined);
    const moments = [...Map.groupBy(samples, ({ time_ms }) => time_ms)].sort(([a], [b]) => a - b);
    /** @param {Sample[]} some @param {"succeeded" | "failed"} result */
    const sum = (some, result) => some.reduce((tries, one) => tries + (one[result] ?? 0), 0);
    /** @param {"succeeded" | "failed"} result @returns {import("./chart.js").Point[]} */
    const points = (result) => moments.map(([time, some]) => [time, (1000 * sum(some, result)) / intervalMs]);
    const lack = haveAllAnswered && samples.length === brokers.flat().length ? "" : " · some brokers are missing";
    const totals = `${count(sum(samples, "succeeded"))} succeeded · ${count(sum(samples, "failed"))} failed in total${lack}`;
    this.show(samples.length > 0 ? totals : "", [
      { name: "Succeeded", points: points("succeeded") },
      { name: "Failed tries", points: points("failed") },
    ]);
  }
}
