import { readFileSync } from "node:fs";

import { Adder } from "./adder.js";
import { checkMs, checkOptions } from "./checks.js";
import type { Credentials } from "./login.js";
import { Queue } from "./queue.js";
import { Transport, type Settings } from "./transport.js";

export interface ClientOptions extends Credentials {
    /** A PEM file with the authorities to trust, in place of Node's. */
    caFile?: string;
    /** A call is repeated so long before it fails with `Unavailable`. Default: 30,000. For adds, 100,000 at most. */
    timeoutMs?: number;
}

/** The addresses of a cluster, and a login. It connects when it is used, and does not keep the process alive. */
export class Client {
    readonly #settings: Settings;
    readonly #transport: Transport;
    readonly #adder: Adder;

    /** @param urls The HTTP addresses of the brokers, such as `["http://localhost:9094"]`. Any broker serves any call. */
    constructor(urls: string | readonly string[], options: ClientOptions = {}) {
        checkOptions(options, ["user", "password", "token", "caFile", "timeoutMs"]);
        const { caFile, timeoutMs = 30_000, ...credentials } = options;
        this.#settings = {
            ...credentials,
            urls: [urls].flat().map(String),
            ca: caFile === undefined ? undefined : readFileSync(caFile, "utf8"),
            timeoutMs: checkMs("timeoutMs", timeoutMs, 1),
        };
        if (this.#settings.ca?.includes("CERTIFICATE-----") === false) {
            throw new TypeError(`caFile ${caFile} must be a file of PEM certificates.`);
        }
        this.#transport = new Transport(this.#settings);
        this.#adder = new Adder(this.#transport);
    }

    /** Names a queue. This sends no request, and creates nothing. */
    queue(name: string): Queue {
        return new Queue(this.#transport, this.#adder, name);
    }

    /** Closes the idle connections. A later call connects again. */
    close(): void {
        this.#transport.close();
    }

    /** @internal A worker's thread makes its own connections. */
    static settingsOf(client: Client): Settings {
        if (!(client instanceof Client)) throw new TypeError("Give a Client first, and then the names of the queues.");
        return client.#settings;
    }
}
