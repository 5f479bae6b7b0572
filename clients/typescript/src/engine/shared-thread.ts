import { Worker as Thread } from "node:worker_threads";

import { nowMs } from "../clock.js";
import { KontikiError } from "../errors.js";
import { pack, type FromThread, type Opening, type ToDispatcher, type ToRunner, type ToThread } from "./messages.js";
import { THREAD_SOURCE } from "./thread-source.js";

// V8 would let the space for new objects grow to 48 MB over the first million jobs.
const LIMITS = { maxYoungGenerationSizeMb: 6 };

/** One worker's use of the thread. */
export interface Link {
    post(message: ToDispatcher): void;
    close(): Promise<void>;
}

/** The library's thread, as the application's thread sees it. It lives while a worker runs. */
export class SharedThread {
    static #current?: SharedThread;

    readonly #thread: Thread;
    readonly #receivers = new Map<number, (message: ToRunner) => void>();
    #lastWorker = 0;

    static open(opening: Opening, receive: (message: ToRunner) => void): Link {
        SharedThread.#current ??= new SharedThread();
        return SharedThread.#current.#open(opening, receive);
    }

    private constructor() {
        // The thread gets no flags, because preloads must not run again. Flags for the whole process hold anyway,
        // and network.ts carries the others that matter.
        const env = { ...process.env, NODE_OPTIONS: "" };
        this.#thread = new Thread(THREAD_SOURCE, { eval: true, env, execArgv: [], resourceLimits: LIMITS });
        this.#thread.on("message", (message: FromThread) => {
            if (message.type === "ping") this.#post({ type: "pong", worker: 0, sentAt: nowMs() });
            else this.#receivers.get(message.worker)?.(message);
        });
        this.#thread.on("error", (cause) => {
            this.#retire();
            const error = pack(new KontikiError("The library's thread has failed.", { cause }));
            for (const receive of this.#receivers.values()) receive({ type: "done", error });
        });
    }

    #open(opening: Opening, receive: (message: ToRunner) => void): Link {
        const worker = ++this.#lastWorker;
        this.#post({ type: "open", opening, worker, sentAt: nowMs() });
        this.#receivers.set(worker, receive);
        return {
            post: (message) => this.#post({ worker, sentAt: nowMs(), ...message }),
            close: async () => {
                this.#receivers.delete(worker);
                if (this.#receivers.size > 0) return;
                this.#retire();
                await this.#thread.terminate();
            },
        };
    }

    #post(message: ToThread): void {
        this.#thread.postMessage(message);
    }

    #retire(): void {
        if (SharedThread.#current === this) SharedThread.#current = undefined;
    }
}
