// The calls of a queue that concern the steps and children of its jobs.
import { checkBatchName } from "../batch-fields.js";
import { checkOptions, checkText } from "../checks.js";
import { KontikiError, NOT_FOUND, Unavailable } from "../errors.js";
import { decode, encode } from "../json.js";
import type { Caller } from "../transport.js";
import type { Place } from "../types.js";
import { SIGNAL_REFUSED } from "./errors.js";
import type { ChildInfo, StepInfo } from "./types.js";
import { VALUE_BYTES_MAX } from "./values.js";

const PAGE_CHILDREN = 500;

/** A repeat of the same value succeeds, unless the signal has let the job end meanwhile. */
export async function sendSignal(
    caller: Caller,
    topic: string,
    [job, name]: [Place | string, string],
    value: unknown,
): Promise<void> {
    const fields = {
        name: checkBatchName("The name of a signal", name),
        value: encode("A signal", value, VALUE_BYTES_MAX),
    };
    const path = `/api/queues/${topic}/jobs/signal`;
    const body = JSON.stringify({ ...naming(job), ...fields });
    let hasLostAnswer = false;
    try {
        await caller.call({ method: "POST", path, body, onLostAnswer: () => (hasLostAnswer = true) });
    } catch (cause) {
        if (!(
            hasLostAnswer &&
            cause instanceof KontikiError &&
            [SIGNAL_REFUSED, NOT_FOUND].includes(cause.code ?? 0)
        )) {
            throw cause;
        }
        const problem = "An answer was lost, so the job may have got the signal.";
        throw new Unavailable(`${problem} Its repeat was refused: ${cause.message}`, { cause });
    }
}

export async function* listChildren(
    caller: Caller,
    topic: string,
    [job, step]: [Place | string, string],
    filter: Partial<Pick<ChildInfo, "state">>,
): AsyncGenerator<ChildInfo> {
    const { state } = checkOptions(filter, ["state"]);
    const wanted = { ...naming(job), step: checkBatchName("The name of a step", step), ...(state && { state }) };
    const query = Object.entries(wanted).map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
    for (let skip = 0; ;) {
        const path = `/api/queues/${topic}/job/children?${query.join("&")}&limit=${PAGE_CHILDREN}&skip=${skip}`;
        const { total, children } = await caller.call<{ total: number; children: ChildInfo[] }>({
            method: "GET",
            path,
        });
        yield* children.map((child) => ("result" in child ? { ...child, result: decode(child.result) } : child));
        skip += children.length;
        if (children.length === 0 || skip >= total) return;
    }
}

export function decodedSteps(steps: StepInfo[] | null | undefined): StepInfo[] | null {
    return steps?.map((step) => ("value" in step ? { ...step, value: decode(step.value) } : step)) ?? null;
}

function naming(job: Place | string): Record<string, string | number> {
    if (typeof job === "object" && Number.isInteger(job?.offset)) {
        return { partition: job.partition, offset: job.offset };
    }
    return { id: checkText("The id of a job", job as string) };
}
