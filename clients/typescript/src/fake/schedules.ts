import { BAD_REQUEST, CONFLICT, KontikiError, NOT_FOUND } from "../errors.js";
import type { ScheduleRow } from "../schedules.js";
import type { Request } from "../transport.js";
import type { Rules } from "./rules.js";

const KEY_BYTES_MAX = 1024;
const UNUSED = { creator: null, next_ms: null, last_ms: null, problem: null, advice: null, paused: false };

type Sent = Partial<ScheduleRow> & Pick<ScheduleRow, "queue" | "value">;

/** The schedules of a FakeClient. It lists them and refuses their keys and priorities as a broker does. None adds jobs. */
export class Schedules {
    readonly #byName = new Map<string, ScheduleRow>();

    constructor(private readonly rules: Rules) {}

    answer({ method, path, body }: Request): object {
        const { pathname, searchParams } = new URL(path, "http://unused.invalid");
        const name = decodeURIComponent(pathname.slice("/api/schedules/".length));
        if (name === "") return this.#list(searchParams.get("queue"));
        if (method === "PUT") return this.#put(name, body as Sent);
        const known = this.#byName.get(name);
        if (!known) throw new KontikiError(`There is no schedule '${name}'.`, { status: 404, code: NOT_FOUND });
        const queue = searchParams.get("queue") ?? known.queue;
        if (queue !== known.queue) {
            const message = `The schedule '${name}' belongs to the queue '${known.queue}', not to '${queue}'.`;
            throw new KontikiError(message, { status: 409, code: CONFLICT });
        }
        if (method === "DELETE") this.#byName.delete(name);
        return known;
    }

    clear(): void {
        this.#byName.clear();
    }

    #list(queue: string | null): object {
        const all = [...this.#byName.keys()].sort().map((name) => this.#byName.get(name)!);
        const schedules = all.filter((one) => queue === null || one.queue === queue);
        return { total: schedules.length, schedules };
    }

    #put(name: string, sent: Sent): ScheduleRow {
        const { queue, value, cron = null, every_ms = null, zone = "UTC", key = null } = sent;
        const { priority = "normal", skip_unfinished = false } = sent;
        if ((this.#byName.get(name) ?? sent).queue !== queue) {
            throw new KontikiError(`A schedule of another queue has the name '${name}'.`, {
                status: 409,
                code: CONFLICT,
            });
        }
        if (Buffer.byteLength(key ?? "") > KEY_BYTES_MAX) {
            const message = `The key of a schedule may have ${KEY_BYTES_MAX} bytes.`;
            throw new KontikiError(message, { status: 400, code: BAD_REQUEST });
        }
        this.rules.check(queue, [{ priority }]);
        this.rules.noteStored(queue, { priority });
        const times = { cron, every_ms, zone, skip_unfinished, created_ms: Date.now() };
        const schedule = { ...UNUSED, ...times, name, queue, value, key, priority };
        this.#byName.set(name, schedule);
        return schedule;
    }
}
