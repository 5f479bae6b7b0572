// Compares the rules of `ensure` with those that a broker shows, which it may spell differently.
import { KontikiError } from "./errors.js";
import type { Caller } from "./transport.js";
import type { QueueInfo, QueueRules } from "./types.js";

const PAGE_QUEUES = 200;
const ONLY_AT_CREATION = ["replication_factor", "adopt"];
const WORDS_FOR_NULL: Record<string, string> = {
    rate: "unlimited",
    key_rate: "unlimited",
    unique_until: "off",
    dead_letters: "",
};
const UNIT_SECONDS: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86_400 };

/** Like `Queue.describe`, also for a user who may not count the jobs. The list of queues lacks `keep_ms`. */
export async function shownRules(transport: Caller, queue: string): Promise<QueueInfo> {
    try {
        return await transport.call({ method: "GET", path: `/api/queues/${queue}` });
    } catch (error) {
        if (!(error instanceof KontikiError && error.status === 403)) throw error;
        const path = `/api/queues?filter=${queue}&limit=${PAGE_QUEUES}`;
        const { queues } = await transport.call<{ queues: QueueInfo[] }>({ method: "GET", path });
        const found = queues.find(({ name }) => name === queue);
        if (!found) throw error;
        return found;
    }
}

export function changedRules(wanted: QueueRules, found: QueueRules): QueueRules {
    const shown = new Map(Object.entries(found));
    const given = Object.entries(wanted).filter(
        ([rule, value]) => value !== undefined && !ONLY_AT_CREATION.includes(rule),
    );
    return Object.fromEntries(
        given.filter(([rule, value]) => !shown.has(rule) || !isMet(rule, value, shown.get(rule))),
    );
}

function isMet(rule: string, wanted: unknown, found: unknown): boolean {
    // An operator may have added partitions.
    if (rule === "partitions" && Number.isInteger(wanted)) {
        return Number(wanted) >= 1 && Number(wanted) <= Number(found);
    }
    return meaningOf(rule, wanted) === meaningOf(rule, found);
}

function meaningOf(rule: string, value: unknown): unknown {
    const rate = rule.endsWith("rate") && /^(\d+)\/(\d*)([smhd])$/.exec(String(value));
    if (rate) return `${Number(rate[1])}/${Number(rate[2] || 1) * UNIT_SECONDS[rate[3]!]!}s`;
    // JSON sends Infinity as null.
    return value === WORDS_FOR_NULL[rule] || value === Infinity ? null : value;
}
