// The rules of a FakeClient's queues. It refuses the adds and the changes that a broker refuses.
import { BAD_REQUEST, errorIn, type KontikiError } from "../errors.js";
import { limitIn } from "../limits.js";
import type { QueueRules } from "../types.js";

export const DROPPED_RESULT =
    "The queue has dropped the job's result, because its results_ms was 0. " +
    "With a longer time, it keeps those of later jobs.";
const OWN_TRIES_MAX = 1000;
const IN_PLACE_MS_MAX = 900_000;
/** Each feature has its rule, and the value that its first use gives that rule. */
const FEATURES = {
    priorities: ["priorities", true],
    "unique ids": ["unique_until", "finished"],
    batches: ["batches", true],
} as const;
type Feature = keyof typeof FEATURES;

/** The fields of an add that ask a queue for something. */
export interface Asked {
    key?: string;
    delay?: string;
    keeps_place?: boolean;
    priority?: string;
    unique_id?: string;
    batch?: string;
    after?: string;
    headers?: Record<string, string>;
}

export class Rules {
    readonly #chosen = new Map<string, QueueRules>();
    readonly #byFirstUse = new Map<string, QueueRules>();

    /** Has only the rules that are set. */
    of(queue: string): QueueRules {
        return { ...this.#byFirstUse.get(queue), ...this.#chosen.get(queue) };
    }

    get queues(): string[] {
        return [...this.#chosen.keys()];
    }

    forgetFirstUses(): void {
        this.#byFirstUse.clear();
    }

    ensure(queue: string, wanted: QueueRules): void {
        const change = wanted.unique_ms ? { unique_until: null, ...wanted } : wanted;
        const rules = { ...this.of(queue), ...change };
        if (rules.unique_ms && hasUntil(rules)) {
            throw refusal("unique_ms and unique_until exclude each other: set the first to 0, or the second to null.");
        }
        if (rules.priorities && rules.ordered) {
            throw refusal("priorities and ordered exclude each other: turn one off.");
        }
        const limiting = (Object.keys(FEATURES) as Feature[]).find((feature) => has(rules, feature));
        if (limiting && (rules.partitions ?? 1) > 1) throw refusal(`A queue with ${limiting} needs one partition.`);
        this.#chosen.set(queue, { ...this.#chosen.get(queue), ...change });
    }

    check(queue: string, jobs: Asked[]): void {
        const rules = this.of(queue);
        for (const [place, job] of jobs.entries()) {
            const objections = [
                objectionToTries(rules, job),
                objectionToDelay(rules, job),
                ...featuresOf(job).map((one) => objectionTo(rules, one)),
            ];
            const objection = objections.find(Boolean);
            if (objection) throw refusal(`Job ${place} is refused, because ${objection}.`);
        }
    }

    noteStored(queue: string, job: Asked): void {
        for (const feature of featuresOf(job)) {
            if (has(this.of(queue), feature)) continue;
            const [rule, value] = FEATURES[feature];
            this.#byFirstUse.set(queue, { ...this.#byFirstUse.get(queue), [rule]: value });
        }
    }
}

function refusal(message: string): KontikiError {
    return errorIn({ error_code: BAD_REQUEST, message });
}

function featuresOf({ priority = "normal", unique_id, batch, after }: Asked): Feature[] {
    const features: Feature[] = [];
    if (priority !== "normal") features.push("priorities");
    if (unique_id !== undefined) features.push("unique ids");
    if (batch !== undefined || after !== undefined) features.push("batches");
    return features;
}

function hasUntil({ unique_until }: QueueRules): boolean {
    return unique_until === "finished" || unique_until === "started";
}

function has(rules: QueueRules, feature: Feature): boolean {
    return feature === "unique ids" ? Boolean(rules.unique_ms) || hasUntil(rules) : Boolean(rules[feature]);
}

function objectionTo(rules: QueueRules, feature: Feature): string | undefined {
    if (has(rules, feature)) return undefined;
    const [rule, value] = FEATURES[feature];
    const { partitions = 1 } = rules;
    if (partitions > 1) {
        return `${feature} need a queue of one partition, and this one has ${partitions}: use another queue`;
    }
    if (rules.ordered && feature !== "unique ids") {
        return `${feature} would break the order of keys in this ordered queue: use another queue`;
    }
    if (!(rule in rules) && !(feature === "unique ids" && "unique_ms" in rules)) return undefined;
    const option = `${rule.replace("_until", "Until")}: ${JSON.stringify(value)}`;
    return `${feature} are turned off in this queue: call ensure({ ${option} })`;
}

function objectionToDelay(
    { ordered }: QueueRules,
    { key, delay = "0", keeps_place = true }: Asked,
): string | undefined {
    if (!ordered || key === undefined || !keeps_place || parseInt(delay) <= IN_PLACE_MS_MAX) return undefined;
    return (
        "the queue is ordered, and a job keeps its place through a delay of at most 15 minutes: shorten the delay, " +
        "drop the key, or let later jobs of the key pass with keepsPlace: false"
    );
}

function objectionToTries({ tries: usual = 5 }: QueueRules, { headers = {} }: Asked): string | undefined {
    const tries = limitIn("kontiki-tries", headers["kontiki-tries"] ?? "")?.tries ?? 0;
    if (usual === null || tries <= usual) return undefined;
    if (usual === 1) {
        const advice = "raise its tries with ensure({ tries })";
        return `the job asks for ${tries} tries, but this queue runs each job only once: ${advice}`;
    }
    if (tries <= OWN_TRIES_MAX) return undefined;
    return `the job asks for ${tries} tries: ask for ${OWN_TRIES_MAX} at most, or call ensure({ tries: null })`;
}
