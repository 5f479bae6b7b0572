// Turns the children of a call into its request, and its answer into their results.
import { hash } from "node:crypto";
import { inspect } from "node:util";

import { checkQueueName } from "../checks.js";
import { around, type Hook, type OutgoingJob } from "../hooks.js";
import { headersIn, jobValue, packJob, type Added, type AddOptions } from "../new-job.js";
import { ChildFailed, refusal, refusing, STEP_TOO_LARGE, type ChildOutcome } from "./errors.js";
import type { Child, SavedStep } from "./types.js";
import { valueOf } from "./values.js";

const CHILDREN_MAX = 10_000;
const NOT_FOR_CHILDREN = ["uniqueId", "token", "batch", "after", "when", "mayBeEmpty"] as const;

export interface CheckedChild {
    queue: string;
    topic: string;
    job: OutgoingJob;
    options: AddOptions;
}

export function checkChildren(step: string, given: Iterable<Child>, prefix: string): CheckedChild[] {
    if (typeof given !== "object" || !given?.[Symbol.iterator]) {
        throw refusal(`The children of the call ${inspect(step)} must be a list.`);
    }
    const children: CheckedChild[] = [];
    for (const child of given) {
        if (children.length === CHILDREN_MAX) {
            const problem = `The call ${inspect(step)} has more than ${CHILDREN_MAX} children.`;
            throw refusal(`${problem} Let each child call a part.`, STEP_TOO_LARGE);
        }
        children.push(refusing(() => checkChild(child, prefix), isWrong(step, children.length)));
    }
    return children;
}

/** A replay with the same hash has the same children in the same order, so it need not ask the broker. */
export function digestOf(step: string, children: CheckedChild[]): string {
    const texts = children.map(({ topic, job, options }, index) => {
        const text = () => JSON.stringify([topic, options.key, options.id, job.headers]) + jobValue(job.name, job.data);
        return refusing(text, isWrong(step, index));
    });
    return hash("sha256", texts.join(), "base64");
}

/** The hooks surround the request, once for each queue. They see -1 as the partition and the offset of a child. */
export async function sendChildren(
    step: string,
    children: CheckedChild[],
    hooks: readonly Hook[],
    send: (entries: object[]) => Promise<SavedStep>,
): Promise<SavedStep> {
    let answer: SavedStep | undefined;
    const ids = new Map<CheckedChild, string>();
    const entryOf = (child: CheckedChild, index: number) => {
        const { name, data, headers } = child.job;
        const { id, json } = refusing(() => packJob(name, data, { ...child.options, headers }), isWrong(step, index));
        ids.set(child, id);
        return { ...(JSON.parse(json) as object), queue: child.topic };
    };
    let work = async (): Promise<unknown> => (answer = await send(children.map(entryOf)));
    const adding = hooks.filter((hook) => hook.aroundAdd !== undefined);
    for (const [queue, own] of adding.length > 0 ? Map.groupBy(children, ({ queue }) => queue) : []) {
        const [inner, jobs] = [work, own.map(({ job }) => job)];
        const add = async (): Promise<Added[]> => {
            await inner();
            return own.map((child) => ({ id: ids.get(child)!, partition: -1, offset: -1, isRepeat: false }));
        };
        work = () => around(adding, (hook, next) => hook.aroundAdd?.(queue, jobs, next), add);
    }
    await work();
    return answer!;
}

/** The call has ended. It throws unless all children were accepted. */
export function resultsOf({ name, state, error, children: ends = [] }: SavedStep, children: CheckedChild[]): unknown[] {
    const call = `call ${inspect(name)}`;
    const outcomes = ends.map((end, index) => ({
        index,
        queue: children[index]!.queue,
        cause: (end.cause ?? null) as ChildOutcome["cause"],
        error: end.error ?? null,
        result: valueOf(`The result of child ${index} of the ${call}`, end.result, end.result_base64),
    }));
    if (state === "failed") throw new ChildFailed(error!, name, outcomes);
    return outcomes.map(({ result }) => result);
}

function isWrong(step: string, index: number): string {
    return `Child ${index} of the call ${inspect(step)} is wrong: `;
}

function checkChild(child: Child, prefix: string): CheckedChild {
    if (!child?.queue) throw new TypeError("It needs the field queue, or must come from queue.child().");
    const { queue, name, data, ...options } = child;
    const forbidden = NOT_FOR_CHILDREN.find((option) => (options as AddOptions)[option] !== undefined);
    if (forbidden) throw new TypeError(`It has the option ${forbidden}, which a child cannot have.`);
    const own = checkQueueName(typeof queue === "string" ? queue : queue.name);
    const topic = typeof queue === "string" ? prefix + queue : queue.route.topic;
    return { queue: own, topic, job: { name, data, headers: headersIn(options) }, options };
}
