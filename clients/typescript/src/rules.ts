// Declares queues and topics. The broker creates them, or alters only what differs.
import { letterTopic } from "./letters.js";
import { STDERR } from "./logger.js";
import type { Caller } from "./transport.js";
import type { QueueRules } from "./types.js";

export async function ensureQueue(caller: Caller, topic: string, rules: QueueRules): Promise<void> {
    for (const [rule, value] of Object.entries(rules)) {
        // JSON would turn it into null, which lifts the limit.
        if (Number.isNaN(value)) throw new RangeError(`${rule} must be a number, not NaN.`);
    }
    const letters = rules.dead_letters;
    if (letters && typeof letters === "string") rules = { ...rules, dead_letters: letterTopic(caller.prefix, letters) };
    await ensure(caller, `/api/queues/${topic}`, rules);
}

export async function ensure(caller: Caller, path: string, body: object): Promise<void> {
    const { warnings } = await caller.call<{ warnings: string[] }>({ method: "PUT", path, body });
    for (const warning of warnings) STDERR.warn(warning);
}
