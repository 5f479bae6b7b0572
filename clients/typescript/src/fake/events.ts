import { KontikiError, NOT_FOUND } from "../errors.js";
import type { Added, PackedJob } from "../new-job.js";
import type { SubscriptionInfo, SubscriptionRules } from "../topic.js";
import type { TakenMessage } from "../types.js";
import type { RecordedJob } from "./entry.js";

interface Sent {
    value: string;
    token: string;
    headers?: Record<string, string>;
}

/** An event that a FakeClient has got. `queue` has the name of its topic. */
export type RecordedEvent = Pick<RecordedJob, "queue" | "id" | "name" | "data" | "key" | "headers">;

/** The events of a FakeClient. It stands in for the Adder. Offsets count over all topics. */
export class Events {
    readonly #messages: TakenMessage[] = [];
    readonly #read = new Map<string, number>();
    readonly #byToken = new Map<string, Added>();

    get recorded(): RecordedEvent[] {
        return this.#messages.map(({ topic, key, value, headers: pairs }) => {
            const texts = pairs.map(({ name, value }): [string, string] => [name, value!]);
            const { "x-opt-delivery-id": id = "", ...headers } = Object.fromEntries(texts);
            const { name, data } = JSON.parse(value!) as RecordedJob;
            return { queue: topic, id, name, data, key: key ?? undefined, headers };
        });
    }

    add(topic: string, events: PackedJob[]): Promise<Added[]> {
        return Promise.resolve(events.map((event) => this.#publish(topic, event)));
    }

    subscribe(group: string, { start }: SubscriptionRules): void {
        if (!this.#read.has(group)) this.#read.set(group, start === "latest" ? this.#messages.length : 0);
    }

    describe(topic: string, group: string): SubscriptionInfo {
        const read = this.#read.get(group);
        if (read === undefined) {
            throw new KontikiError(`There is no subscription '${group}'.`, { status: 404, code: NOT_FOUND });
        }
        const ready = this.#messages.slice(read).filter((event) => event.topic === topic).length;
        return { backlog: ready, ready, locked: 0, waiting: 0, dead: 0, has_workers: false };
    }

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
        this.#byToken.clear();
    }

    #publish(topic: string, { id, key, json }: PackedJob): Added {
        const { value, token, headers: given } = JSON.parse(json) as Sent;
        const known = this.#byToken.get(`${topic} ${token}`);
        if (known) return known;
        const place = { partition: 0, offset: this.#messages.length };
        const headers = Object.entries({ ...given, "x-opt-delivery-id": id }).map(([name, value]) => ({ name, value }));
        const delivery = { timestamp_ms: Date.now(), delivery_count: 1, receipt: "" };
        this.#messages.push({ ...place, ...delivery, topic, key: key ?? null, value, headers });
        const added = { ...place, id, isRepeat: false };
        this.#byToken.set(`${topic} ${token}`, added);
        return added;
    }
}
