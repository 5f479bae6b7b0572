import { Adder, EVENTS } from "./adder.js";
import { checkMs, checkOptions, checkPrefix } from "./checks.js";
import { checkHooks, type Hook } from "./hooks.js";
import { readCertificates, type CertificateFiles } from "./http/certificates.js";
import type { WaitLimit } from "./job-lookup.js";
import type { JobTypes, Untyped } from "./job-types.js";
import { listed } from "./listing.js";
import type { Credentials } from "./login.js";
import { Queue } from "./queue.js";
import { listSchedules, type ScheduleInfo } from "./schedules.js";
import { Topic } from "./topic.js";
import { Transport, type Settings } from "./transport.js";
import type { QueueInfo } from "./types.js";
import { Watcher } from "./watcher.js";

const SETTINGS = Symbol.for("kontiki.settings"); // the same in each copy of the package

export interface ClientOptions extends Credentials, CertificateFiles {
    /** A call is repeated so long before it fails with `Unavailable`. Default: 30,000. For adds, 100,000 at most. */
    timeoutMs?: number;
    /** They run around this client's adds, and around the handlers of its workers. The first is the outermost. */
    hooks?: readonly Hook[];
    /** The cluster's names of this client's queues, topics and schedules begin with it, such as `"shop."`. */
    prefix?: string;
}

/** The addresses of a cluster, and a login. It connects when it is used, and does not keep the process alive. */
export class Client {
    /** @internal */
    readonly hooks: Hook[];
    /** @internal */
    readonly isFake: boolean = false;
    /** @internal */
    readonly waitLimit: WaitLimit = { endsAt: Infinity };
    readonly #settings: Settings;
    readonly #transport: Transport;
    readonly #adder: Adder;
    readonly #publisher: Adder;
    readonly #watcher: Watcher;

    /** @param urls The HTTP addresses of the brokers, such as `["http://localhost:9094"]`. Any broker serves any call. */
    constructor(urls: string | readonly string[], options: ClientOptions = {}) {
        checkOptions(options, [
            "user",
            "password",
            "token",
            "caFile",
            "certFile",
            "keyFile",
            "timeoutMs",
            "hooks",
            "prefix",
        ]);
        const { caFile, certFile, keyFile, timeoutMs = 30_000, hooks = [], prefix = "", ...credentials } = options;
        this.hooks = checkHooks(hooks);
        this.#settings = {
            ...credentials,
            urls: [urls].flat().map(String),
            certificates: readCertificates({ caFile, certFile, keyFile }),
            timeoutMs: checkMs("timeoutMs", timeoutMs, 1),
            prefix: checkPrefix(prefix),
        };
        this.#transport = new Transport(this.#settings);
        this.#adder = new Adder(this.#transport);
        this.#publisher = new Adder(this.#transport, EVENTS);
        this.#watcher = new Watcher(this.#transport);
    }

    /** Names a queue. This sends no request, and creates nothing. For `Jobs`, see `JobTypes`. */
    queue<Jobs extends JobTypes<Jobs> = Untyped>(name: string): Queue<Jobs> {
        return new Queue(this.#transport, this.#adder, this.hooks, this.waitLimit, name, this.#watcher);
    }

    /** Lists the queues that the user may describe, with their rules and counts. Each `name` lacks the prefix. */
    async queues(): Promise<QueueInfo[]> {
        const all = await listed<QueueInfo>(this.#transport, "queues");
        return all.map((one) => ({ ...one, name: one.name.slice(this.#transport.prefix.length) }));
    }

    /** Lists the schedules of those queues. */
    schedules(): Promise<ScheduleInfo[]> {
        return listSchedules(this.#transport);
    }

    /** Names a topic for events. This sends no request, and creates nothing. For `Events`, see `JobTypes`. */
    topic<Events extends JobTypes<Events> = Untyped>(name: string): Topic<Events> {
        return new Topic({ caller: this.#transport, hooks: this.hooks, adder: this.#publisher, isFake: false }, name);
    }

    /** Closes the idle connections. A later call connects again. */
    close(): void {
        this.#transport.close();
    }

    /** @internal */
    [SETTINGS](): Settings {
        return this.#settings;
    }

    /** @internal A worker's thread makes its own connections. */
    static settingsOf(client: Client): Settings {
        if (!client?.[SETTINGS]) throw new TypeError("Give a Client first, and then the names of the queues.");
        return client[SETTINGS]();
    }
}
