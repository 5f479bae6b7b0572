// Reads a list of the HTTP API, which a broker gives in pages.
import type { Caller } from "./transport.js";

const PAGE_ROWS = 500;

/** Gives the rows of `/api/KIND` whose names have the client's prefix, by name. */
export async function listed<Row extends { name: string }>(
    caller: Caller,
    kind: "queues" | "schedules",
    query: Record<string, string> = {},
): Promise<Row[]> {
    const rows = new Map<string, Row>();
    const filter: Record<string, string> = caller.prefix ? { filter: caller.prefix } : {};
    for (let skip = 0; ;) {
        const parameters = new URLSearchParams({ ...query, ...filter, skip: `${skip}`, limit: `${PAGE_ROWS}` });
        const path = `/api/${kind}?${parameters.toString()}`;
        const page = await caller.call<Record<typeof kind, Row[]> & { total: number }>({ method: "GET", path });
        for (const row of page[kind]) if (row.name.startsWith(caller.prefix)) rows.set(row.name, row);
        skip += page[kind].length;
        if (skip >= page.total || page[kind].length === 0) return [...rows.values()];
    }
}
