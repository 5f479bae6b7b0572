// Events: a topic, and its subscriptions. A subscription is a share group.
import type { Adder } from "./adder.js";
import { checkCount, checkDuration, checkOptions, checkQueueName, inSnakeCase, type InBothCases } from "./checks.js";
import { around, type Hook } from "./hooks.js";
import type { DataOf, JobTypes, NameOf, Untyped } from "./job-types.js";
import { checkLetterFilter, moveLetters, type LetterFilter } from "./letters.js";
import { checkHeaders, packJob, type Added } from "./new-job.js";
import { ensure } from "./rules.js";
import type { Caller } from "./transport.js";

export interface TopicOptions {
    /** The least number. An existing topic with fewer is an error. */
    partitions?: number;
    /** Events stay so long, and longer while a subscription has not finished them. */
    retentionMs?: number;
}

export interface PublishOptions {
    /** Chooses the partition. */
    key?: string;
    /** The handler gets them as `job.headers`. */
    headers?: Readonly<Record<string, string>>;
    /** The handler gets it as `job.id`. Default: the token. */
    id?: string;
    /** Calls with the same token within two minutes store one event. Default: a random text. */
    token?: string;
}

/** All but `start` are named like the rules of a queue. */
export interface SubscriptionRules {
    /** A new subscription starts at the topic's oldest event, or gets only later ones. Default: `"earliest"`. */
    start?: "earliest" | "latest";
    /** From 2 to 10. Default: 5. */
    tries?: number;
    /** The wait after the first failed try. It doubles with each further one. Default: 10,000. */
    backoff_ms?: number;
    backoff_max_ms?: number;
    lock_ms?: number;
    /** The events of each key run one after the other. */
    ordered?: boolean;
}

/** @internal The topics of one client share it. */
export interface Publisher {
    caller: Caller;
    hooks: Hook[];
    adder: Pick<Adder, "add">;
    isFake: boolean;
}

/** A topic, from `Client.topic`. Every call can fail with a `KontikiError`. */
export class Topic<Events extends JobTypes<Events> = Untyped> {
    readonly name: string;
    readonly #publisher: Publisher;
    readonly #topic: string;

    /** @internal */
    constructor(publisher: Publisher, name: string) {
        this.name = checkQueueName(name, "topic");
        this.#publisher = publisher;
        this.#topic = publisher.caller.prefix + name;
    }

    /** Creates the topic, or alters it. Many processes may call it at once. */
    async ensure(options: TopicOptions = {}): Promise<void> {
        const { partitions, retentionMs } = checkOptions(options, ["partitions", "retentionMs"]);
        const { caller, isFake } = this.#publisher;
        const settings: Record<string, string> = {};
        if (retentionMs !== undefined) settings["retention.ms"] = String(checkDuration("retentionMs", retentionMs));
        if (partitions !== undefined) checkCount("partitions", partitions);
        if (!isFake) await ensure(caller, `/api/topics/${this.#topic}`, { partitions, settings });
    }

    /**
     * Stores an event, and resolves once it is on disk. The topic gets one event, also if an answer is lost.
     *
     * @param name Chooses the handler.
     * @param data Any value that JSON can hold.
     */
    async publish<Data = unknown, Name extends NameOf<Events> = NameOf<Events>>(
        name: Name,
        data?: DataOf<Events, Name, Data>,
        options: PublishOptions = {},
    ): Promise<Added> {
        const { headers = {} } = checkOptions(options, ["key", "headers", "id", "token"]);
        const shown = { name, data, headers: { ...checkHeaders(headers) } };
        const [added] = await around(
            this.#publisher.hooks.filter((hook) => hook.aroundAdd !== undefined),
            (hook, next) => hook.aroundAdd?.(this.name, [shown], next),
            () => this.#publisher.adder.add(this.#topic, [packJob(name, data, { ...options, headers: shown.headers })]),
        );
        return added!;
    }

    /** Names a subscription of this topic. This sends no request, and creates nothing. */
    subscription(name: string): Subscription {
        return new Subscription(this.#publisher, this.name, name);
    }
}

/** The counts of a subscription's events. Each is `null` if a leader is missing. */
export interface SubscriptionInfo {
    /** The sum of the next three. */
    backlog: number | null;
    ready: number | null;
    locked: number | null;
    waiting: number | null;
    dead: number | null;
    has_workers: boolean | null;
}

/** Gets each event of its topic, and has its own tries and dead letters. Give it to a `Worker`. */
export class Subscription {
    readonly name: string;
    /** @internal A Worker of another copy of the package reads it too. */
    readonly source: { prefix: string; topic: string; group: string };
    readonly #publisher: Publisher;
    readonly #path: string;

    /** @internal */
    constructor(publisher: Publisher, topic: string, name: string) {
        const { prefix } = publisher.caller;
        const group = `${prefix}${topic}.${checkQueueName(name, "subscription")}`;
        if (name.includes(".")) throw new TypeError(`The name of a subscription has no dot, unlike '${name}'.`);
        this.name = name;
        this.source = { prefix, topic, group };
        this.#path = `/api/topics/${prefix}${topic}/subscriptions/${name}`;
        this.#publisher = publisher;
    }

    /**
     * Creates the subscription, or alters only the given rules. Many processes may call it at once.
     * The topic then keeps each event until the subscription has finished it.
     */
    async ensure(given: InBothCases<SubscriptionRules> = {}): Promise<void> {
        const rules = inSnakeCase<SubscriptionRules>(given);
        const body = checkOptions(rules, ["start", "tries", "backoff_ms", "backoff_max_ms", "lock_ms", "ordered"]);
        await this.#publisher.caller.call({ method: "PUT", path: this.#path, body });
    }

    /** Counts the events that the subscription has not finished, and its dead letters. */
    describe(): Promise<SubscriptionInfo> {
        return this.#publisher.caller.call({ method: "GET", path: this.#path });
    }

    /** Gives its dead letters, or those that match, to this subscription again. Gives their number. */
    async redrive(
        options: InBothCases<Pick<LetterFilter, "reason" | "error_contains" | "name">> = {},
    ): Promise<number> {
        const filter = checkLetterFilter(checkOptions(options, ["reason", "errorContains", "error_contains", "name"]));
        const { prefix, topic, group } = this.source;
        return moveLetters(this.#publisher.caller, `dlq.${group}`, "redrive", { topic: prefix + topic, ...filter });
    }
}
