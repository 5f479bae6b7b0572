// The steps, waits and children of a FakeClient's jobs.
import { KontikiError, NOT_FOUND } from "../errors.js";
import { refusal, SIGNAL_REFUSED, STEP_TOO_LARGE, type FailedStep } from "../steps/errors.js";
import { keyOf } from "../steps/saved.js";
import type { ChildInfo, SavedStep, Wait } from "../steps/types.js";
import type { JobInfo } from "../types.js";
import { contentsOf, savedNumbers, type Contents } from "./contents.js";
import { isPending, type Entry, type SentJob } from "./entry.js";
import type { Rules } from "./rules.js";
import { publicOf, until, type Call, type Step } from "./step.js";

const STEPS_MAX = 1000;
const BYTES_MAX = 1 << 20;
const DEPTH_MAX = 16;

interface Role {
    parent: Entry;
    step: Step;
    index: number;
    cause?: string;
}

export interface SentCall {
    name: string;
    timeout?: string;
    digest?: string;
    children: (SentJob & { queue: string })[];
}

/** The part of the Store that steps use. */
interface Jobs {
    rules: Rules;
    add(queue: string, job: Omit<SentJob, "token">): Entry;
    makeReady(entry: Entry): void;
    cancel(entry: Entry): void;
}

export class FakeSteps {
    readonly #saved = new WeakMap<Entry, Map<string, Step>>();
    readonly #roles = new WeakMap<Entry, Role>();
    #ends = 0;

    constructor(private readonly jobs: Jobs) {}

    isChild(entry: Entry): boolean {
        return this.#roles.has(entry);
    }

    forHandler(entry: Entry): SavedStep[] {
        const steps = this.#stepsOf(entry).toSorted((one, other) => (one.rank ?? 0) - (other.rank ?? 0));
        return steps.map((step) => this.#withEnds(step));
    }

    save(entry: Entry, { name, value, is_error }: { name?: string; value: string; is_error?: boolean }): object {
        const state = is_error ? "failed" : "done";
        this.#put(entry, { kind: name === undefined ? "cursor" : "step", name: name ?? "", state, value });
        return {};
    }

    call(entry: Entry, sent: SentCall): SavedStep {
        const earlier = this.#find(entry, { kind: "call", name: sent.name });
        const contents = sent.children.map(contentsOf);
        const differs = earlier?.call && earlier.digest !== sent.digest;
        const numbers = differs ? savedNumbers(sent.name, earlier.call!.contents, contents) : [...contents.keys()];
        const children: SentCall["children"] = [];
        numbers.forEach((number, index) => (children[number] = sent.children[index]!));
        const isOpen = earlier && !earlier.call?.isClosed;
        const step = this.#withEnds(isOpen ? earlier : this.#open(entry, { ...sent, children }, contents, earlier));
        return { ...step, children: step.children && numbers.map((number) => step.children![number]!) };
    }

    #open(entry: Entry, { name, timeout, digest, children }: SentCall, contents: Contents[], earlier?: Step): Step {
        this.#check(entry, children, timeout !== undefined);
        const call: Call = { jobs: [], unfinished: 0, contents: earlier?.call?.contents ?? contents };
        const step = this.#put(entry, { kind: "call", name, state: "waiting", call, ...until(timeout) });
        step.digest = earlier?.digest ?? digest;
        call.jobs = children.map(({ queue, ...job }, index) => {
            const before = earlier?.call?.jobs[index];
            if (before && !this.#roles.get(before)?.cause) return before;
            const child = this.jobs.add(queue, job);
            if (before) this.redrive(before, child);
            this.#roles.set(child, { parent: entry, step, index });
            call.unfinished++;
            return child;
        });
        if (call.unfinished === 0) this.#decide(step, call);
        return step;
    }

    /** Gives the reason of the entry's wait, or null if it goes on. */
    wait(entry: Entry, waits: Wait[]): JobInfo["why"] {
        const steps = waits.map(({ kind, name, time }) => {
            const step = this.#find(entry, { kind, name });
            return step ?? this.#put(entry, { kind, name, state: "waiting", ...until(time) });
        });
        const sleeps = steps.filter(({ kind }) => kind === "sleep");
        for (const step of sleeps.sort((one, other) => one.until_ms! - other.until_ms!)) this.#end(step, "done");
        if (steps.some(({ state }) => state !== "waiting")) return null;
        if (steps.some(({ call }) => call)) return "children";
        return steps.some(({ kind }) => kind === "signal") ? "signal" : "sleep";
    }

    signal(entry: Entry, { name, value }: { name: string; value: string }): object {
        const step = this.#find(entry, { kind: "signal", name });
        const isRepeat = step !== undefined && step.state !== "waiting";
        if (entry.info.state === "dead" || entry.info.state === "finished" || (isRepeat && step.value !== value)) {
            const why = "the job has ended, its wait has timed out, or the signal has another value";
            throw new KontikiError(`The signal '${name}' is refused: ${why}.`, { status: 409, code: SIGNAL_REFUSED });
        }
        if (!isRepeat) this.#put(entry, { ...step, kind: "signal", name, state: "done", value });
        if (step?.state === "waiting") this.#wake(entry);
        return {};
    }

    skipTimeouts(entries: Entry[]): number {
        let count = 0;
        for (const entry of entries) {
            for (const step of entry.info.state === "waiting" ? this.#stepsOf(entry) : []) {
                if (step.state !== "waiting" || step.until_ms === undefined) continue;
                count++;
                if (step.call) this.#close(step.call, "timeout");
                else this.#end(step, step.kind === "sleep" ? "done" : "timed_out");
                this.#wake(entry);
            }
        }
        return count;
    }

    noteFailure(entry: Entry, cause: "rejected" | "tries", failed: FailedStep[]): void {
        for (const step of failed.flatMap((one) => this.#find(entry, one) ?? [])) step.is_failed = true;
        const role = this.#roles.get(entry);
        if (role) role.cause = cause;
    }

    /** The entry has its final state. Its calls close, and its parent learns of it. */
    noteEnd(entry: Entry): void {
        for (const { state, call } of this.#stepsOf(entry)) {
            if (state !== "waiting" || !call) continue;
            call.isClosed = true;
            this.#close(call, "cancelled");
        }
        const role = this.#roles.get(entry);
        if (!role) return;
        const { outcome, result_error } = entry.info;
        if (outcome !== "accepted") role.cause ??= outcome === "cancelled" ? "cancelled" : "purged";
        else if (result_error) role.cause = "result";
        const call = role.step.call!;
        if (--call.unfinished > 0 || call.isClosed) return;
        this.#decide(role.step, call);
        this.#wake(role.parent);
    }

    /** The new job repeats the failed step. A call then keeps its accepted children. */
    redrive(dead: Entry, fresh: Entry): void {
        const kept = this.#stepsOf(dead).flatMap((step): Step[] => {
            if (!step.is_failed) return [{ ...step }];
            const call = step.call && { ...step.call, isClosed: true };
            return call ? [{ ...step, state: "waiting", is_failed: false, call }] : [];
        });
        this.#saved.set(fresh, new Map(kept.map((step) => [keyOf(step), step])));
    }

    drop(entry: Entry): void {
        this.#saved.delete(entry);
    }

    shown(entry: Entry): Pick<JobInfo, "steps" | "parent"> {
        const steps = (entry.info.state === "finished" ? [] : this.#stepsOf(entry)).map((saved) => {
            const [{ call }, step] = [saved, publicOf(saved)];
            if (!call) return step;
            const counts = { count: call.jobs.length, accepted: 0, failed: 0, unfinished: 0 };
            for (const child of call.jobs) counts[this.#endOf(child).state]++;
            return { ...step, ...counts };
        });
        const role = this.#roles.get(entry);
        if (!role) return { steps, parent: null };
        const { topic: queue, partition, offset } = role.parent.info;
        return { steps, parent: { queue, partition, offset, step: role.step.name, index: role.index } };
    }

    children(entry: Entry, query: URLSearchParams): object {
        const name = query.get("step")!;
        const call = this.#find(entry, { kind: "call", name })?.call;
        if (!call) throw new KontikiError(`The job has no call '${name}'.`, { status: 404, code: NOT_FOUND });
        const all = call.jobs.map((child, index) => ({ ...this.#endOf(child), index }));
        const found = all.filter(({ state }) => state === (query.get("state") ?? state));
        return { total: found.length, children: found.splice(Number(query.get("skip")), Number(query.get("limit"))) };
    }

    #stepsOf(entry: Entry): Step[] {
        return [...(this.#saved.get(entry)?.values() ?? [])];
    }

    #find(entry: Entry, step: Pick<Step, "kind" | "name">): Step | undefined {
        return this.#saved.get(entry)?.get(keyOf(step));
    }

    #put(entry: Entry, fields: Omit<Step, "at_ms">): Step {
        const step = { ...fields, at_ms: Date.now(), rank: ++this.#ends };
        const steps = new Map(this.#saved.get(entry)).set(keyOf(step), step);
        const bytes = steps.values().reduce((sum, { value = "" }) => sum + Buffer.byteLength(value), 0);
        if (steps.size > STEPS_MAX || bytes > BYTES_MAX) {
            throw refusal(`A job may have ${STEPS_MAX} steps, with 1 MiB of values.`, STEP_TOO_LARGE);
        }
        this.#saved.set(entry, steps);
        return step;
    }

    #check(entry: Entry, children: SentCall["children"], hasTimeout: boolean): void {
        const { rules } = this.jobs;
        const isOrdered = ({ queue, key }: { queue: string; key?: string }) =>
            key !== undefined && rules.of(queue).ordered;
        const line = [entry];
        for (const one of line) if (this.isChild(one)) line.push(this.#roles.get(one)!.parent);
        if (line.length > DEPTH_MAX && children.length > 0) throw refusal(`Calls may be nested ${DEPTH_MAX} deep.`);
        const holdsKey = line.some(({ job }) => isOrdered(job));
        for (const child of children) {
            rules.check(child.queue, [child]);
            if (!isOrdered(child)) continue;
            if (child.queue === entry.job.queue && child.key === entry.job.key) {
                throw refusal("A child with its parent's ordered key would wait for its parent for ever.");
            }
            if (holdsKey && !hasTimeout) {
                throw refusal(
                    "The job or an ancestor holds an ordered key, so a call of a child with such a key needs a timeout.",
                );
            }
        }
        for (const child of children) rules.noteStored(child.queue, child);
    }

    #close(call: Call, cause: string): void {
        for (const child of call.jobs) {
            if (!isPending(child)) continue;
            this.#roles.get(child)!.cause = cause;
            this.jobs.cancel(child);
        }
    }

    #wake(entry: Entry): void {
        if (entry.info.state === "waiting" && entry.info.why !== "batch") this.jobs.makeReady(entry);
    }

    #decide(step: Step, { jobs }: Call): void {
        let bytes = 0;
        for (const child of jobs) {
            const result = child.info.result as string | null | undefined;
            if (!result || (bytes += Buffer.byteLength(result)) <= BYTES_MAX) continue;
            Object.assign(child.info, { result: null, result_error: "The results of the call have more than 1 MiB." });
            this.#roles.get(child)!.cause = "result";
        }
        const failed = jobs.map((child) => this.#endOf(child)).filter(({ state }) => state === "failed");
        this.#end(step, failed[0] ? "failed" : "done");
        const counts = `${failed.length} of ${jobs.length} children of the call ${JSON.stringify(step.name)}`;
        if (failed[0]) step.error = `${counts} have failed. The first: ${failed[0].error}`;
    }

    #endOf(child: Entry): Omit<ChildInfo, "index"> {
        const { topic: queue, partition, offset, outcome, result, last_error, result_error } = child.info;
        const [place, cause] = [{ queue, partition, offset }, this.#roles.get(child)?.cause];
        if (!cause) return outcome ? { ...place, state: "accepted", result } : { ...place, state: "unfinished" };
        return {
            ...place,
            state: "failed",
            cause,
            error: last_error ?? result_error ?? `The child has ended: ${cause}.`,
        };
    }

    #end(step: Step, state: Step["state"]): void {
        [step.state, step.rank] = [state, ++this.#ends];
    }

    #withEnds(saved: Step): SavedStep {
        const [{ call, digest }, step] = [saved, publicOf(saved)];
        return call && step.state !== "waiting"
            ? { ...step, digest, children: call.jobs.map((one) => this.#endOf(one)) }
            : step;
    }
}
