import { BAD_REQUEST, isFinal, KontikiError } from "./errors.js";
import type { Added, PackedJob } from "./new-job.js";

/** A client knows at least so many of its newest batches, and at most twice as many. */
const NAMES_MIN = 10_000;

/** Remembers the queues to which a client has added the members of its newest batches. */
export class JobBatchHomes {
    #newer = new Map<string, string[]>();
    #older = new Map<string, string[]>();

    /** Notes the members. Gives another queue for each followed batch that has got members only there. */
    note(queue: string, jobs: readonly PackedJob[]): Map<string, string> | undefined {
        for (const { batch } of jobs) {
            if (batch === undefined || this.#newer.get(batch)?.includes(queue)) continue;
            const homes = this.#homesOf(batch).filter((home) => home !== queue);
            if (this.#newer.size >= NAMES_MIN) [this.#older, this.#newer] = [this.#newer, new Map<string, string[]>()];
            this.#newer.set(batch, [...homes, queue]);
        }
        let strays: Map<string, string> | undefined;
        for (const { after } of jobs) {
            if (after === undefined) continue;
            const homes = this.#homesOf(after);
            if (homes.length > 0 && !homes.includes(queue)) (strays ??= new Map()).set(after, homes.at(-1)!);
        }
        return strays;
    }

    clear(): void {
        this.#newer.clear();
        this.#older.clear();
    }

    #homesOf(batch: string): string[] {
        return this.#newer.get(batch) ?? this.#older.get(batch) ?? [];
    }
}

type Add = (topic: string, jobs: PackedJob[]) => Promise<Added[]>;
type Way = "add" | "addMany" | "addWhole";

/** The adds to one queue. It refuses a follower whose members the client has added only to other queues. */
export class GuardedAdder {
    constructor(
        private readonly adder: Record<Way, Add> & { homes: JobBatchHomes },
        private readonly queue: string,
        private readonly describe: (batch: string) => Promise<{ total: number } | null>,
    ) {}

    readonly add: Add = (topic, jobs) => this.#send("add", topic, jobs);
    readonly addMany: Add = (topic, jobs) => this.#send("addMany", topic, jobs);
    readonly addWhole: Add = (topic, jobs) => this.#send("addWhole", topic, jobs);

    /** Gives no promise if there is nothing to ask, so that the jobs keep their order. */
    check(jobs: PackedJob[]): Promise<void> | undefined {
        const strays = this.adder.homes.note(this.queue, jobs);
        return strays && this.#refuse(strays);
    }

    #send(way: Way, topic: string, jobs: PackedJob[]): Promise<Added[]> {
        return this.check(jobs)?.then(() => this.adder[way](topic, jobs)) ?? this.adder[way](topic, jobs);
    }

    /** Another client may have added members to this queue. */
    async #refuse(strays: Map<string, string>): Promise<void> {
        for (const [batch, home] of strays) {
            const counts = await this.describe(batch).catch((error: unknown) => {
                if (error instanceof KontikiError && isFinal(error)) return null;
                throw error;
            });
            if (counts?.total) continue;
            throw new KontikiError(
                `The members of the batch '${batch}' are in the queue '${home}', so a follower in '${this.queue}' ` +
                    `would run at once. Add it to '${home}'. No job is stored.`,
                { status: 400, code: BAD_REQUEST },
            );
        }
    }
}
