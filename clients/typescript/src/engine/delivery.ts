// The way from a message of a take to a Job.
import type { Job } from "../job.js";
import { parseObject } from "../json.js";
import type { TakenMessage } from "../types.js";

/** The part of a message that goes to the application's thread. */
export interface Delivery extends Pick<Job, "id" | "key" | "queue" | "partition" | "offset" | "attempt"> {
    value: string | null;
    isBase64: boolean;
    /** By the queue's rules. The Admission sets it. */
    isLastTry: boolean;
}

export function deliveryOf(message: TakenMessage): Delivery {
    const lastHeader = (name: string) => message.headers.filter((header) => header.name === name).at(-1);
    const id = lastHeader("x-opt-delivery-id") ?? lastHeader("x-opt-unique-id");
    return {
        id: textOrHex(id?.value, id?.value_base64) || `${message.partition}-${message.offset}`,
        key: textOrHex(message.key, message.key_base64),
        queue: message.topic,
        partition: message.partition,
        offset: message.offset,
        attempt: message.delivery_count,
        value: message.value_base64 ?? message.value ?? null,
        isBase64: message.value_base64 !== undefined,
        isLastTry: false,
    };
}

export class DeliveredJob implements Job {
    readonly id: string;
    readonly name: string | null;
    readonly data: unknown;
    readonly key: string | null;
    readonly queue: string;
    readonly partition: number;
    readonly offset: number;
    readonly attempt: number;
    #controller?: AbortController; // made on demand, because it is costly

    constructor(delivery: Delivery) {
        this.id = delivery.id;
        [this.name, this.data] = nameAndData(delivery);
        this.key = delivery.key;
        this.queue = delivery.queue;
        this.partition = delivery.partition;
        this.offset = delivery.offset;
        this.attempt = delivery.attempt;
    }

    get signal(): AbortSignal {
        this.#controller ??= new AbortController();
        return this.#controller.signal;
    }

    static abort(job: DeliveredJob, reason: Error): void {
        job.#controller ??= new AbortController();
        job.#controller.abort(reason);
    }
}

function nameAndData({ value, isBase64 }: Delivery): [string | null, unknown] {
    if (value === null) return [null, null];
    if (isBase64) return [null, Buffer.from(value, "base64")];
    const fields = parseObject(value);
    if (typeof fields?.name === "string" && Object.keys(fields).every((key) => key === "name" || key === "data")) {
        return [fields.name, fields.data];
    }
    return [null, value];
}

function textOrHex(text: string | null | undefined, base64: string | undefined): string | null {
    return base64 === undefined ? (text ?? null) : `0x${Buffer.from(base64, "base64").toString("hex")}`;
}
