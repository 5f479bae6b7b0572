// The steps that a job has from its earlier deliveries.
import { inspect } from "node:util";

import { refusal, STEP_DIFFERS } from "./errors.js";
import type { SavedStep } from "./types.js";
import { valueOf } from "./values.js";

type Named = Pick<SavedStep, "kind" | "name">;

/** A step with its place in the order of the ends. */
export type Ranked = SavedStep & { rank: number };

const CURSOR = { kind: "cursor", name: "" } as const;

/** Signals have their own names. The cursor's name is empty. */
export function keyOf({ kind, name }: Named): string {
    return `${kind === "signal" ? "signal" : "step"} ${name}`;
}

export class SavedSteps {
    readonly #byKey: Map<string, Ranked>;
    readonly #used = new Set<string>();

    constructor(steps: SavedStep[]) {
        this.#byKey = new Map(steps.map((step, rank) => [keyOf(step), { ...step, rank }]));
    }

    get cursor(): unknown {
        const saved = this.#byKey.get(keyOf(CURSOR));
        return valueOf("The cursor", saved?.value, saved?.value_base64);
    }

    /** Whether this delivery has not come to a saved step or call. */
    get hasUnreached(): boolean {
        const isUnreached = (step: Named) => ["step", "call"].includes(step.kind) && !this.#used.has(keyOf(step));
        return this.#byKey.values().some(isUnreached);
    }

    has(step: Named): boolean {
        return this.#byKey.has(keyOf(step));
    }

    setCursor(value: string): void {
        this.#byKey.set(keyOf(CURSOR), { ...CURSOR, state: "done", value, at_ms: 0, rank: -1 });
    }

    /** The handler has come to this step. Each name may be used once. */
    use({ kind, name }: Named): Ranked | undefined {
        const key = keyOf({ kind, name });
        if (this.#used.has(key)) {
            throw refusal(`The name ${inspect(name)} is used for two steps. In a loop, add the item's id to it.`);
        }
        this.#used.add(key);
        const saved = this.#byKey.get(key);
        if (!saved || saved.kind === kind) return saved;
        const change = `The job has saved ${inspect(name)} as a ${saved.kind}, and it is now a ${kind}.`;
        throw refusal(`${change} Give it a new name, or redrive the job from its start.`, STEP_DIFFERS);
    }
}
