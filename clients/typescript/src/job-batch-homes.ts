import { BAD_REQUEST, KontikiError } from "./errors.js";
import type { PackedJob } from "./new-job.js";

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

export function refusalOfStray(batch: string, queue: string, home: string): KontikiError {
    return new KontikiError(
        `The members of the batch '${batch}' are in the queue '${home}', so a follower in '${queue}' would run at once. ` +
            `Add it to '${home}'. No job is stored.`,
        { status: 400, code: BAD_REQUEST },
    );
}
