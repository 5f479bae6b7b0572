// The steps of one delivery of a job.
import { inspect } from "node:util";

import { KontikiError, WaitTimeout } from "../errors.js";
import { around } from "../hooks.js";
import { Snooze, type Job } from "../job.js";
import { Aborted, LockLost } from "../worker-errors.js";
import { Burst } from "./burst.js";
import { CaughtErrors } from "./caught.js";
import { checkChildren, digestOf, resultsOf, sendChildren, type CheckedChild } from "./children.js";
import { failedStepsOf, inStepTerms, refusal, StepRefused, Suspended, withCauses, type FailedStep } from "./errors.js";
import { Gate } from "./gate.js";
import { send, type Link } from "./link.js";
import { inside, suspension, type Run } from "./run.js";
import { SavedSteps, type Ranked } from "./saved.js";
import { nextTurn, Turns } from "./turns.js";
import type { Child, SavedStep, Timeout, Wait } from "./types.js";
import { checkName, textOf, timeOf, timeoutOf, valueOf } from "./values.js";
import { Watched, type Outcome } from "./watched.js";

export class Steps {
    /** Once the handler has ended with `Suspended`: the entries of its wait. It is empty for a stop. */
    verdict?: Wait[];
    #saved: SavedSteps;
    readonly #waits = new Map<Wait, Outcome>();
    readonly #failures = new Set<unknown>();
    #failureBesideWait?: { error: unknown };
    /** The handler has ended without ever awaiting that step. */
    #forgottenFailure?: { error: unknown };
    readonly #openCalls: Wait[] = [];
    readonly #burst = new Burst();
    readonly #caught = new CaughtErrors();
    readonly #turns = new Turns();
    readonly #gate = new Gate();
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
        this.#saved = new SavedSteps(saved);
    }

    /** For steps that were too large for the take. */
    async read(): Promise<void> {
        const { steps } = await this.#send<{ steps: SavedStep[] }>("steps", { action: "read" });
        this.#saved = new SavedSteps(steps);
    }

    get cursor(): unknown {
        return this.#saved.cursor;
    }

    step(name: string, work: () => unknown): Promise<unknown> {
        return this.#watched(async (outcome) => {
            const saved = this.#begin("step", name);
            const subject = `The value of the step ${inspect(name)}`;
            if (typeof work !== "function") {
                throw refusal(`The step ${inspect(name)} needs a function, such as () => work().`);
            }
            if (saved) return this.#inTurn(saved, () => this.#valueOf(subject, saved));
            if (this.#mustStop()) await this.#unwind();
            return this.#gate
                .entered(async () => {
                    if (this.#caught.hasUnsaved) await this.#saveCaught();
                    const value = textOf(subject, await this.#run(name, work, outcome));
                    const answer = await this.#send<Partial<SavedStep>>("steps", { action: "save", name, value });
                    return valueOf(subject, answer.value ?? value, answer.value_base64);
                })
                .catch((error: unknown) => {
                    const hasWait = this.#waits.values().some((ofWait) => ofWait().isAwaited);
                    if (hasWait && !(error instanceof Suspended)) this.#failureBesideWait ??= { error };
                    throw error;
                });
        });
    }

    sleep(name: string, waitMs: number | Date): Promise<void> {
        return this.#watched(async (outcome) => {
            const saved = this.#begin("sleep", name);
            if (saved) await this.#inTurn(saved, () => {});
            else await this.#wait({ kind: "sleep", name, time: timeOf(name, waitMs) }, outcome);
        });
    }

    waitFor(name: string, options: Timeout = {}): Promise<unknown> {
        return this.#watched(async (outcome) => {
            const saved = this.#begin("signal", name);
            if (!saved) return this.#wait({ kind: "signal", name, time: timeoutOf(name, options) }, outcome);
            return this.#inTurn(saved, () => this.#valueOf(`The signal ${inspect(name)}`, saved));
        });
    }

    saveCursor(given: unknown): Promise<void> {
        return this.#watched(async () => {
            if (!this.#outer) this.#checkOpen();
            const value = textOf("The cursor", given);
            await this.#gate.entered(async () => {
                await this.#saveCaught();
                await this.#send("steps", { action: "save_cursor", value });
            });
            this.#saved.setCursor(value);
            if (this.#mustStop()) await this.#unwind();
        });
    }

    call<Value>(
        name: string,
        given: Iterable<Child>,
        options: Timeout,
        pick: (all: unknown[]) => Value,
    ): Promise<Value> {
        return this.#watched(async (outcome) => {
            const saved = this.#begin("call", name);
            const timeout = timeoutOf(name, options);
            const children = checkChildren(name, given, this.link.caller.prefix);
            const digest = digestOf(name, children);
            const request = async (entries: object[]) => {
                if (this.#caught.hasUnsaved) await this.#saveCaught();
                const body = { name, timeout, digest, children: entries };
                if (await this.#mayGoLate(name, children, outcome)) throw this.#unwindFor(name, body, outcome);
                const { step } = await this.#send<{ step: SavedStep }>("call", body);
                this.link.lateCalls?.noteSuccess(children);
                if (step.state === "waiting") this.#openCalls.push({ kind: "call", name });
                if (step.state === "failed") this.#burst.noteFailedCall(name);
                return step;
            };
            const ask = () => sendChildren(name, children, this.link.hooks, request);
            const step = await (saved
                ? this.#inTurn(saved, saved.digest === digest ? () => saved : ask)
                : this.#gate.entered(ask));
            if (step.state === "waiting") await this.#wait({ kind: "call", name }, outcome);
            return pick(resultsOf(step, children));
        });
    }

    /** The handler has ended. It waits for the running steps, and rejects if another end counts. */
    async end(failure?: { error: unknown }): Promise<void> {
        const hasUnwound = this.#isUnwinding;
        this.#isOver = true;
        await this.#gate.whenIdle();
        if (this.#lost) throw this.#lost;
        if (!failure && this.#forgottenFailure) throw this.#forgottenFailure.error;
        if (failure && this.#openCalls.length > 0 && failedStepsOf(failure.error).length > 0) {
            // A rejection would cancel the children of the other calls. The error comes again when they have ended.
            this.verdict = this.#openCalls;
            throw this.#suspension();
        }
        // The waits that have lost a race end with the job. So would the children of a call that was never awaited.
        const hasForgottenCall = this.#waits
            .entries()
            .some(([{ kind }, outcome]) => kind === "call" && !outcome().isUsed);
        if (!hasUnwound && !hasForgottenCall && !this.#isStopped) return;
        // The failure of a step must not stay hidden for as long as a wait beside it lasts.
        if (failure && !(hasUnwound && withCauses(failure.error).isDisjointFrom(this.#failures))) return;
        if (this.#failureBesideWait) throw this.#failureBesideWait.error;
        this.verdict = this.#isStopped ? [] : [...this.#waits.keys()];
        throw failure?.error instanceof Suspended ? failure.error : this.#suspension();
    }

    /** A redrive repeats them, and the next try repeats those with a saved error. */
    failedSteps(error: unknown): FailedStep[] {
        return [...this.#burst.behind(error, this.#saved.hasUnreached), ...this.#caught.behind(error)];
    }

    /** Gives the step if an earlier delivery has ended it. */
    #begin(kind: SavedStep["kind"], name: string): Ranked | undefined {
        checkName(name);
        if (this.#outer) {
            const names = `The step ${inspect(name)} is inside the step ${inspect(this.#outer.name)}.`;
            throw refusal(`${names} Steps cannot be nested.`);
        }
        this.#checkOpen();
        const saved = this.#saved.use({ kind, name });
        this.#burst.noteBegin(saved);
        return saved?.state === "waiting" ? undefined : saved;
    }

    #inTurn<Value>({ rank }: Ranked, work: () => Value | Promise<Value>): Promise<Value> {
        return this.#gate.entered(() => this.#turns.take(rank, work));
    }

    #valueOf(subject: string, { name, state, value, value_base64 }: SavedStep): unknown {
        if (state === "failed") throw this.#caught.replay(name, value as string);
        if (state === "done") return valueOf(subject, value, value_base64);
        throw Object.assign(new WaitTimeout(`${subject} has not come before its timeout.`), { step: name });
    }

    #saveCaught(): Promise<void> {
        return this.#caught.save((name, value) => this.#send("steps", { action: "save", name, value, is_error: true }));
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

    async #run(name: string, work: () => unknown, outcome: Outcome): Promise<unknown> {
        const run = { steps: this, name, hasEnded: false, isInterrupted: false };
        const hooks = this.link.hooks.filter((hook) => hook.aroundStep !== undefined);
        try {
            const value = await inside.run(run, () =>
                around(hooks, (hook, next) => hook.aroundStep?.(this.job, name, next), work),
            );
            if (run.isInterrupted) throw this.#suspension();
            return value;
        } catch (error) {
            const isOwn = [Suspended, Aborted, StepRefused, Snooze].some((Kind) => error instanceof Kind);
            if (!isOwn && !this.job.signal.aborted) this.#caught.note(name, error);
            if (!isOwn && this.#isOver && !outcome().isUsed) this.#forgottenFailure ??= { error };
            throw error;
        } finally {
            run.hasEnded = true;
        }
    }

    /** The call must be new, and all that the handler does. A hook must surround the real request. */
    async #mayGoLate(name: string, children: CheckedChild[], outcome: Outcome): Promise<boolean> {
        const { hooks, lateCalls } = this.link;
        if (!lateCalls?.allows(this.job, children) || hooks.some((hook) => hook.aroundAdd !== undefined)) return false;
        await nextTurn();
        const isAlone = this.#gate.hasOnlyOne && this.#waits.size === 0 && !this.#isOver && !this.#isStopped;
        return isAlone && outcome().isAwaited && !this.#saved.has({ kind: "call", name });
    }

    #unwindFor(name: string, call: object, outcome: Outcome): Suspended {
        this.#waits.set({ kind: "call", name, call }, outcome);
        this.#isUnwinding = true;
        return this.#suspension();
    }

    #wait(wait: Wait, outcome: Outcome): Promise<never> {
        this.#waits.set(wait, outcome);
        return this.#unwind(() => outcome().isAwaited && !this.#isOver);
    }

    /** Rejects once no step has run for a turn of the event loop, and the handler awaits the outcome. */
    async #unwind(isAwaited = () => true): Promise<never> {
        if (this.#caught.hasUnsaved) await this.#gate.entered(() => this.#saveCaught());
        const [outer, close] = [this.#outer, () => void (this.#isUnwinding = true)];
        if (outer) {
            // A step that saves the cursor can stop there. It cannot wait for its own end, and must save no value.
            outer.isInterrupted = true;
            close();
        } else await this.#gate.closeWhenQuiet(isAwaited, close);
        throw this.#suspension();
    }

    #suspension(): Suspended {
        return suspension(this.#isStopped);
    }

    /**
     * A handler may begin several steps, and unwind before it has awaited all. An unhandled rejection would end the
     * process, so the outcome of a wait or of a lock never counts as one. Other errors count until the handler's end.
     */
    #watched<Value>(work: (outcome: Outcome) => Promise<Value>): Promise<Value> {
        const inner = work(() => outcome).catch(async (error: unknown) => {
            const hasFailed = failedStepsOf(error).length > 0;
            if (hasFailed) {
                await this.#gate.entered(nextTurn); // the steps beside it begin first, and no wait overtakes it
                this.#burst.noteSeen();
            }
            if (!(error instanceof Suspended)) this.#failures.add(error);
            const isOwn = error instanceof Suspended || error instanceof Aborted || hasFailed;
            if (isOwn || this.#isOver || error === this.#failureBesideWait?.error) outcome.ignoreRejection();
            throw error;
        });
        const outcome: Watched<Value> = new Watched(inner, this.#gate.noteUse);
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
