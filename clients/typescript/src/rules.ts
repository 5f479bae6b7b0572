// Declares a queue. It compares the rules of `ensure` with those that a broker shows, which it may spell differently.
import { isForbidden, KontikiError, NO_QUEUE, TOPIC_EXISTS } from "./errors.js";
import { letterTopic } from "./letters.js";
import { STDERR } from "./logger.js";
import { callUnless, type Caller } from "./transport.js";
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

export async function ensureQueue(caller: Caller, name: string, rules: QueueRules): Promise<void> {
    const topic = caller.prefix + name;
    for (const [rule, value] of Object.entries(rules)) {
        // JSON would turn it into null, which lifts the limit.
        if (Number.isNaN(value)) throw new RangeError(`${rule} must be a number, not NaN.`);
    }
    const letters = rules.dead_letters;
    if (letters && typeof letters === "string") rules = { ...rules, dead_letters: letterTopic(caller.prefix, letters) };
    let found = await shownRules(caller, topic).catch((error: unknown) => {
        if (error instanceof KontikiError && error.code === NO_QUEUE) return null;
        throw error;
    });
    if (!found) {
        const body = { ...rules, name: topic };
        if (await callUnless(caller, { method: "POST", path: "/api/queues", body }, TOPIC_EXISTS)) return;
        found = await shownRules(caller, topic);
    }
    const needed = changedRules(rules, found);
    // A rule that is off only by default has to be stored, or a job would turn it on.
    const unset = Object.entries(rules).filter(([rule]) => found.unset?.includes(rule) && !(rule in needed));
    const body = { ...Object.fromEntries(unset), ...needed };
    const changed = Object.keys(needed).join();
    try {
        if (changed || unset.length > 0) await caller.call({ method: "PATCH", path: `/api/queues/${topic}`, body });
    } catch (error) {
        const mayStay = changed === "" || (changed === "keep_ms" && !("keep_ms" in found));
        if (!(mayStay && isForbidden(error))) throw error;
        if (changed) {
            STDERR.warn(
                `keep_ms of the queue '${name}' stays as it is, because this user may neither read nor alter it. ` +
                    "To have it checked, allow describe-configs on the topic.",
            );
        }
        if (unset.length > 0) {
            STDERR.warn(
                `A job may still turn on ${unset.map(([rule]) => rule).join(" and ")} in the queue '${name}', ` +
                    "because this user may not alter it. To prevent that, allow alter-configs on the topic.",
            );
        }
    }
}

/** Like `Queue.describe`, also for a user who may not count the jobs. The list of queues lacks `keep_ms`. */
async function shownRules(transport: Caller, queue: string): Promise<QueueInfo> {
    try {
        return await transport.call({ method: "GET", path: `/api/queues/${queue}` });
    } catch (error) {
        if (!isForbidden(error)) throw error;
        const path = `/api/queues?filter=${queue}&limit=${PAGE_QUEUES}`;
        const { queues } = await transport.call<{ queues: QueueInfo[] }>({ method: "GET", path });
        const found = queues.find(({ name }) => name === queue);
        if (!found) throw error;
        return found;
    }
}

function changedRules(wanted: QueueRules, found: QueueRules): QueueRules {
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
