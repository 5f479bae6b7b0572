import type { Place, TakenMessage } from "../types.js";
import type { RecordedJob } from "./store.js";

export interface SentRecord {
    key: string | null;
    value: string;
    headers: { key: string; value: string }[];
}

/** An event that a FakeClient has got. `queue` has the name of its topic. */
export type RecordedEvent = Pick<RecordedJob, "queue" | "id" | "name" | "data" | "key" | "headers">;

/** The events of a FakeClient. Offsets count over all topics. */
export class Events {
    readonly #messages: TakenMessage[] = [];
    readonly #read = new Map<string, number>();

    get recorded(): RecordedEvent[] {
        return this.#messages.map(({ topic, key, value, headers: pairs }) => {
            const texts = pairs.map(({ name, value }): [string, string] => [name, value!]);
            const { "x-opt-delivery-id": id = "", ...headers } = Object.fromEntries(texts);
            const { name, data } = JSON.parse(value!) as RecordedJob;
            return { queue: topic, id, name, data, key: key ?? undefined, headers };
        });
    }

    publish(topic: string, { key, value, headers: sent }: SentRecord): Place {
        const place = { partition: 0, offset: this.#messages.length };
        const headers = sent.map(({ key, value }) => ({ name: key, value: Buffer.from(value, "base64").toString() }));
        const delivery = { timestamp_ms: Date.now(), delivery_count: 1, receipt: "" };
        this.#messages.push({ ...place, ...delivery, topic, key, value, headers });
        return place;
    }

    /** Each subscription starts at the oldest event. */
    take(topic: string, group: string): TakenMessage | undefined {
        for (let offset = this.#read.get(group) ?? 0; offset < this.#messages.length; offset++) {
            this.#read.set(group, offset + 1);
            if (this.#messages[offset]?.topic === topic) return this.#messages[offset];
        }
        return undefined;
    }

    clear(): void {
        this.#messages.length = 0;
        this.#read.clear();
    }
}
