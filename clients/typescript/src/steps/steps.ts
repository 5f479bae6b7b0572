// The steps of one delivery of a job.
import assert from "node:assert";
import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";

import { setImmediate } from "../clock.js";
import { KontikiError, WaitTimeout } from "../errors.js";
import { around } from "../hooks.js";
import type { Job } from "../job.js";
import { Aborted, LockLost } from "../worker-errors.js";
import { Burst } from "./burst.js";
import { checkChildren, resultsOf, sendChildren } from "./children.js";
import { failedStepsOf, inStepTerms, refusal, STEP_DIFFERS, Suspended, withCauses, type FailedStep } from "./errors.js";
import { send, type Link } from "./link.js";
import type { Child, SavedStep, Timeout, Wait } from "./types.js";
import { checkName, textOf, timeOf, timeoutOf, valueOf } from "./values.js";

const WAITS = "The job waits, and its handler runs again afterwards. Let this error pass.";
const STOPS = "The worker stops, and another one continues the job. Let this error pass.";

/** The function of a step. */
interface Run {
    steps: Steps;
    name: string;
    hasEnded: boolean;
    isInterrupted: boolean;
}

const inside = new AsyncLocalStorage<Run>();

/** Signals have their own names. The cursor's name is empty. */
export function keyOf({ kind, name }: Pick<SavedStep, "kind" | "name">): string {
    return `${kind === "signal" ? "signal" : "step"} ${name}`;
}

function nextTurn(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
}

export class Steps {
    /** Once the handler has ended with `Suspended`: the entries of its wait. It is empty for a stop. */
    verdict?: Wait[];
    /** The handler has returned without awaiting its wait, as after a race. */
    hasLeftWait = false;
    #saved: Map<string, Pick<SavedStep, "kind" | "name" | "state"> & Partial<SavedStep>>;
    readonly #used = new Set<string>();
    readonly #waits: Wait[] = [];
    readonly #failures = new Set<unknown>();
    #failureBesideWait?: { error: unknown };
    readonly #openCalls: Wait[] = [];
    readonly #burst = new Burst();
    #running = 0;
    /** Invariant: it is unset while no step runs. */
    #idle?: PromiseWithResolvers<void>;
    /** The handler has got `Suspended`, so no further step may run. */
    #isUnwinding = false;
    #isStopped = false;
    #isOver = false;
    #lost?: LockLost;

    constructor(
        private readonly job: Job,
        private readonly link: Link,
        private readonly receipt: string,
        saved: SavedStep[] = [],
    ) {
        this.#saved = new Map(saved.map((step) => [keyOf(step), step]));
    }

    /** For steps that were too large for the take. */
    async read(): Promise<void> {
        const { steps } = await this.#send<{ steps: SavedStep[] }>("steps", { action: "read" });
        this.#saved = new Map(steps.map((step) => [keyOf(step), step]));
    }

    get cursor(): unknown {
        const saved = this.#saved.get(keyOf({ kind: "cursor", name: "" }));
        return valueOf("The cursor", saved?.value, saved?.value_base64);
    }

    step(name: string, work: () => unknown): Promise<unknown> {
        return this.#watched(async () => {
            const saved = this.#begin("step", name);
            const subject = `The value of the step ${inspect(name)}`;
            if (typeof work !== "function") {
                throw refusal(`The step ${inspect(name)} needs a function, such as () => work().`);
            }
            if (saved) return valueOf(subject, saved.value, saved.value_base64);
            if (this.#mustStop()) await this.#unwind();
            return this.#entered(async () => {
                const value = textOf(subject, await this.#run(name, work));
                const answer = await this.#send<Partial<SavedStep>>("steps", { action: "save", name, value });
                return valueOf(subject, answer.value ?? value, answer.value_base64);
            }).catch((error: unknown) => {
                if (this.#waits.length > 0 && !(error instanceof Suspended)) this.#failureBesideWait ??= { error };
                throw error;
            });
        });
    }

    sleep(name: string, waitMs: number | Date): Promise<void> {
        return this.#watched(async () => {
            if (!this.#begin("sleep", name)) await this.#unwind({ kind: "sleep", name, time: timeOf(name, waitMs) });
        });
    }

    waitFor(name: string, options: Timeout = {}): Promise<unknown> {
        return this.#watched(async () => {
            const saved = this.#begin("signal", name);
            if (!saved) return this.#unwind({ kind: "signal", name, time: timeoutOf(name, options) });
            const subject = `The signal ${inspect(name)}`;
            if (saved.state === "done") return valueOf(subject, saved.value, saved.value_base64);
            throw Object.assign(new WaitTimeout(`${subject} has not come before its timeout.`), { step: name });
        });
    }

    saveCursor(given: unknown): Promise<void> {
        return this.#watched(async () => {
            if (!this.#outer) this.#checkOpen();
            const cursor = { kind: "cursor", name: "", state: "done", value: textOf("The cursor", given) } as const;
            await this.#entered(() => this.#send("steps", { action: "save_cursor", value: cursor.value }));
            this.#saved.set(keyOf(cursor), cursor);
            if (this.#mustStop()) await this.#unwind();
        });
    }

    call<Value>(
        name: string,
        given: Iterable<Child>,
        options: Timeout,
        pick: (all: unknown[]) => Value,
    ): Promise<Value> {
        return this.#watched(async () => {
            const saved = this.#begin("call", name);
            const timeout = timeoutOf(name, options);
            const children = checkChildren(name, given, this.link.caller.prefix);
            const request = async (entries: object[]) => {
                const { step } = await this.#send<{ step: SavedStep }>("call", { name, timeout, children: entries });
                if (step.state === "waiting") this.#openCalls.push({ kind: "call", name });
                if (step.state === "failed") this.#burst.noteFailedCall(name);
                return step;
            };
            const step = saved ?? (await this.#entered(() => sendChildren(name, children, this.link.hooks, request)));
            if (step.state === "waiting") await this.#unwind({ kind: "call", name });
            return pick(resultsOf(step, children));
        });
    }

    /** The handler has ended. It waits for the running steps, and rejects if another end counts. */
    async end(failure?: { error: unknown }): Promise<void> {
        const hasUnwound = this.#isUnwinding;
        this.#isOver = true;
        while (this.#running > 0) await this.#nextIdle();
        if (this.#lost) throw this.#lost;
        if (failure && this.#openCalls.length > 0 && failedStepsOf(failure.error).length > 0) {
            // A rejection would cancel the children of the other calls. The error comes again when they have ended.
            this.verdict = this.#openCalls;
            throw this.#suspension();
        }
        if (this.#waits.length === 0 && !this.#isStopped) return;
        // The failure of a step must not stay hidden for as long as a wait beside it lasts.
        if (failure && !(hasUnwound && withCauses(failure.error).isDisjointFrom(this.#failures))) return;
        if (this.#failureBesideWait) throw this.#failureBesideWait.error;
        this.hasLeftWait = !hasUnwound;
        this.verdict = this.#isStopped ? [] : this.#waits;
        throw failure?.error instanceof Suspended ? failure.error : this.#suspension();
    }

    /** A redrive repeats them. */
    failedSteps(error: unknown): FailedStep[] {
        const isUnreached = (step: Pick<SavedStep, "kind" | "name">) =>
            (step.kind === "step" || step.kind === "call") && !this.#used.has(keyOf(step));
        return this.#burst.behind(error, this.#saved.values().some(isUnreached));
    }

    /** Gives the step if an earlier delivery has ended it. */
    #begin(kind: SavedStep["kind"], name: string): SavedStep | undefined {
        checkName(name);
        const key = keyOf({ kind, name });
        if (this.#outer) {
            const names = `The step ${inspect(name)} is inside the step ${inspect(this.#outer.name)}.`;
            throw refusal(`${names} Steps cannot be nested.`);
        }
        this.#checkOpen();
        if (this.#used.has(key)) {
            throw refusal(`The name ${inspect(name)} is used for two steps. In a loop, add the item's id to it.`);
        }
        this.#used.add(key);
        const saved = this.#saved.get(key) as SavedStep | undefined;
        if (saved && saved.kind !== kind) {
            const change = `The job has saved ${inspect(name)} as a ${saved.kind}, and it is now a ${kind}.`;
            throw refusal(`${change} Give it a new name, or redrive the job from its start.`, STEP_DIFFERS);
        }
        this.#burst.noteBegin(saved);
        return saved?.state === "waiting" ? undefined : saved;
    }

    get #outer(): Run | undefined {
        const run = inside.getStore();
        return run?.steps === this && !run.hasEnded ? run : undefined;
    }

    #checkOpen(): void {
        this.job.signal.throwIfAborted();
        if (this.#lost) throw this.#lost;
        if (this.#isUnwinding) throw this.#suspension();
        if (this.#isOver) throw new KontikiError("The handler of this job has ended. Let it await its steps.");
    }

    #mustStop(): boolean {
        return (this.#isStopped ||= this.link.isStopping());
    }

    async #run(name: string, work: () => unknown): Promise<unknown> {
        const run = { steps: this, name, hasEnded: false, isInterrupted: false };
        const hooks = this.link.hooks.filter((hook) => hook.aroundStep !== undefined);
        try {
            const value = await inside.run(run, () =>
                around(hooks, (hook, next) => hook.aroundStep?.(this.job, name, next), work),
            );
            if (run.isInterrupted) throw this.#suspension();
            return value;
        } finally {
            run.hasEnded = true;
        }
    }

    /** No wait unwinds the handler during the work. */
    async #entered<Value>(work: () => Promise<Value>): Promise<Value> {
        this.#running++;
        try {
            return await work();
        } finally {
            assert(--this.#running >= 0);
            if (this.#running === 0) {
                this.#idle?.resolve();
                this.#idle = undefined;
            }
        }
    }

    #nextIdle(): Promise<void> {
        return (this.#idle ??= Promise.withResolvers()).promise;
    }

    /** Rejects once no step has run for a turn of the event loop. Without a wait, the cause is the worker's stop. */
    async #unwind(wait?: Wait): Promise<never> {
        if (wait) this.#waits.push(wait);
        const outer = this.#outer;
        if (outer) {
            // A step that saves the cursor can stop there. It cannot wait for its own end, and must save no value.
            outer.isInterrupted = true;
        } else {
            do {
                if (this.#running > 0) await this.#nextIdle();
                await nextTurn();
            } while (this.#running > 0);
        }
        this.#isUnwinding = true;
        throw this.#suspension();
    }

    #suspension(): Suspended {
        return new Suspended(this.#isStopped ? STOPS : WAITS);
    }

    /**
     * A handler may begin several steps, and unwind before it has awaited all. An unhandled rejection would end the
     * process, so the outcome of a wait or of a lock never counts as one. Other errors count until the handler's end.
     */
    #watched<Value>(work: () => Promise<Value>): Promise<Value> {
        const outcome: Promise<Value> = work().catch(async (error: unknown) => {
            const hasFailed = failedStepsOf(error).length > 0;
            if (hasFailed) {
                await this.#entered(nextTurn); // the steps beside it begin first, and no wait overtakes it
                this.#burst.noteSeen();
            }
            if (!(error instanceof Suspended)) this.#failures.add(error);
            const isOwn = error instanceof Suspended || error instanceof Aborted || hasFailed;
            if (isOwn || this.#isOver || error === this.#failureBesideWait?.error) outcome.catch(() => {});
            throw error;
        });
        return outcome;
    }

    async #send<Fields>(route: "steps" | "call", body: object): Promise<Fields> {
        try {
            return await send<Fields>(this.link, route, { receipt: this.receipt, ...body }, this.job.signal);
        } catch (answer) {
            const error = inStepTerms(answer);
            if (error instanceof LockLost) this.#lost = error;
            throw error;
        }
    }
}
