// Temporal's workflows for step_workers.js, which bundles this file.
// @ts-expect-error The benchmark installs this package outside the tree.
import { proxyActivities, proxyLocalActivities } from "@temporalio/workflow";

/**
 * @param {string} data
 * @param {number} steps
 * @param {boolean} isLocal
 */
export async function job(data, steps, isLocal) {
  const { step } = (isLocal ? proxyLocalActivities : proxyActivities)({ startToCloseTimeout: "1 minute" });
  for (let done = 0; done < steps; done += 1) data = await step(data);
  return data;
}
