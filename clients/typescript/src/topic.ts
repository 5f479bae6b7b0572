// Events: a topic, and its subscriptions. A subscription is a share group.
import { randomUUID } from "node:crypto";

import { checkCount, checkDuration, checkOptions, checkQueueName, checkText } from "./checks.js";
import { KontikiError, NO_GROUP, NO_QUEUE, TOPIC_EXISTS } from "./errors.js";
import { around, type Hook } from "./hooks.js";
import type { DataOf, JobTypes, NameOf, Untyped } from "./job-types.js";
import { moveLetters } from "./letters.js";
import { checkHeaders, jobValue, type Added } from "./new-job.js";
import { callUnless, type Caller, type Request } from "./transport.js";
import type { Place, TakenMessage } from "./types.js";

const TEXT_RECORDS = "application/vnd.kafka.text.v2+json";
/** A broker names the dead letters of a longer group after its topic, so subscriptions would share them. */
const GROUP_LENGTH_MAX = 200;

export interface TopicOptions {
    /** The least number. An existing topic with fewer is an error. */
    partitions?: number;
    /** Finished events stay so long after their publication. A new topic has the brokers' default. */
    retentionMs?: number;
}

export interface PublishOptions {
    /** Chooses the partition. */
    key?: string;
    /** The handler gets them as `job.headers`. */
    headers?: Readonly<Record<string, string>>;
    /** The handler gets it as `job.id`. Default: a random text. */
    id?: string;
}

/** @internal The topics of one client share it. */
export interface Publisher {
    caller: Caller;
    hooks: Hook[];
    /** The topics that are known to exist. */
    seen: Set<string>;
    isFake: boolean;
}

/** A topic, from `Client.topic`. Every call can fail with a `KontikiError`. */
export class Topic<Events extends JobTypes<Events> = Untyped> {
    readonly name: string;
    readonly #publisher: Publisher;
    readonly #topic: string;
    readonly #listing: Request;

    /** @internal */
    constructor(publisher: Publisher, name: string) {
        this.name = checkQueueName(name, "topic");
        this.#publisher = publisher;
        this.#topic = publisher.caller.prefix + name;
        this.#listing = { method: "GET", path: `/api/topics/${this.#topic}?limit=1` };
    }

    /** Creates the topic, or alters it. It keeps each event until all its subscriptions have finished it. */
    async ensure(options: TopicOptions = {}): Promise<void> {
        const { partitions, retentionMs } = checkOptions(options, ["partitions", "retentionMs"]);
        const { caller, isFake } = this.#publisher;
        const settings: Record<string, string> = { "retention.unfinished": "true" };
        if (retentionMs !== undefined) settings["retention.ms"] = String(checkDuration("retentionMs", retentionMs));
        if (partitions !== undefined) checkCount("partitions", partitions);
        if (isFake) return;
        const found = await callUnless<{ total: number }>(caller, this.#listing, NO_QUEUE);
        const creation: Request = {
            method: "POST",
            path: "/api/topics",
            body: { name: this.#topic, settings, partitions },
        };
        if (!found && (await callUnless(caller, creation, TOPIC_EXISTS))) return;
        const { total } = found ?? (await caller.call<{ total: number }>(this.#listing));
        if (total < (partitions ?? 0)) {
            throw new KontikiError(
                `The topic '${this.#topic}' has only ${total} partition(s). More would move its keys. ` +
                    `To add them: kontiki topic alter ${this.#topic} --partitions ${partitions}`,
            );
        }
        const path = `/api/topics/${this.#topic}/settings`;
        const shown = await caller.call<{ settings: { name: string; value: string }[] }>({ method: "GET", path });
        for (const { name, value } of shown.settings) if (settings[name] === value) delete settings[name];
        if (Object.keys(settings).length > 0) await caller.call({ method: "PATCH", path, body: { settings } });
    }

    /**
     * Stores an event, and resolves once it is on disk. After a lost answer it may be stored twice, with one id.
     *
     * @param name Chooses the handler.
     * @param data Any value that JSON can hold.
     */
    async publish<Data = unknown, Name extends NameOf<Events> = NameOf<Events>>(
        name: Name,
        data?: DataOf<Events, Name, Data>,
        options: PublishOptions = {},
    ): Promise<Added> {
        const { headers = {} } = checkOptions(options, ["key", "headers", "id"]);
        const shown = { name, data, headers: { ...checkHeaders(headers) } };
        const [added] = await around(
            this.#publisher.hooks.filter((hook) => hook.aroundAdd !== undefined),
            (hook, next) => hook.aroundAdd?.(this.name, [shown], next),
            async () => [await this.#send(jobValue(name, data), { ...options, headers: shown.headers })],
        );
        return added;
    }

    /** Names a subscription of this topic. This sends no request, and creates nothing. */
    subscription(name: string): Subscription {
        return new Subscription(this.#publisher, this.name, name);
    }

    async #send(value: string, { key, headers = {}, id = randomUUID() }: PublishOptions): Promise<Added> {
        const { caller, seen, isFake } = this.#publisher;
        const pairs = Object.entries({ ...checkHeaders(headers), "x-opt-delivery-id": checkText("id", id) });
        const record = {
            key: key === undefined ? null : checkText("key", key),
            value,
            headers: pairs.map(([name, text]) => ({ key: name, value: Buffer.from(text).toString("base64") })),
        };
        // The route below would create a misspelled topic.
        if (!isFake && !seen.has(this.#topic)) {
            await caller.call(this.#listing);
            seen.add(this.#topic);
        }
        const body = { records: [record] };
        const request: Request = { method: "POST", path: `/topics/${this.#topic}`, body, mediaType: TEXT_RECORDS };
        const [{ partition, offset }] = (await caller.call<{ offsets: [Place] }>(request)).offsets;
        return { id, partition, offset, isRepeat: false };
    }
}

/** Gets each event of its topic, and has its own tries and dead letters. Give it to a `Worker`. */
export class Subscription {
    readonly name: string;
    /** @internal A Worker of another copy of the package reads it too. */
    readonly source: { prefix: string; topic: string; group: string };
    readonly #publisher: Publisher;

    /** @internal */
    constructor(publisher: Publisher, topic: string, name: string) {
        const { prefix } = publisher.caller;
        const group = `${prefix}${topic}.${checkQueueName(name, "subscription")}`;
        if (group.length > GROUP_LENGTH_MAX) {
            throw new RangeError(`The name '${group}' is longer than ${GROUP_LENGTH_MAX} characters.`);
        }
        this.name = name;
        this.source = { prefix, topic, group };
        this.#publisher = publisher;
    }

    /** Creates the subscription, which starts at the topic's oldest event. Many processes may call it at once. */
    async ensure(options: Record<string, never> = {}): Promise<void> {
        if (Object.keys(options).length > 0) throw new TypeError("The ensure() of a subscription has no options.");
        const { caller, isFake } = this.#publisher;
        const { prefix, topic, group } = this.source;
        if (isFake) return;
        const shown: Request = { method: "GET", path: `/api/group?name=${group}&limit=1` };
        // A broker sets a group up at its first take. The event that is given back has used no try.
        if (!(await callUnless<{ total: number }>(caller, shown, NO_GROUP))?.total) {
            const path = `/queues/${prefix}${topic}/${group}`;
            const { messages } = await caller.call<{ messages: TakenMessage[] }>({
                method: "POST",
                path: `${path}/take`,
            });
            const receipts = messages.map(({ receipt }) => ({ receipt, keep_place: true }));
            if (receipts.length > 0) {
                await caller.call({ method: "POST", path: `${path}/give-back`, body: { receipts } });
            }
        }
        if (!(await callUnless(caller, { method: "GET", path: `/api/topics/dlq.${group}?limit=1` }, NO_QUEUE))) {
            throw new KontikiError(
                `The subscription lacks the topic dlq.${group}, so it would drop failed events. Allow this user ` +
                    `describe-configs and alter-configs on the group ${group}, and create on that topic. ` +
                    `Then run \`kontiki group delete ${group}\`, and call ensure again.`,
            );
        }
    }

    /** Gives its dead letters, or those with this whole reason, to this subscription again. Gives their number. */
    async redrive(options: { reason?: string } = {}): Promise<number> {
        const { reason } = checkOptions(options, ["reason"]);
        const { prefix, topic, group } = this.source;
        return moveLetters(this.#publisher.caller, `dlq.${group}`, "redrive", { topic: prefix + topic, reason });
    }
}
