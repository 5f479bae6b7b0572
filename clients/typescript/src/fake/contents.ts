// Matches the children of a replayed call with the saved ones, by the broker's rule.
import { refusal, STEP_DIFFERS } from "../steps/errors.js";

/** These say what it means if a field has only new values: other members, perhaps other members, or nothing. */
const [PLAIN, MAY_BE_RANDOM, INCIDENTAL] = [0, 1, 2];
const PRESENT_MS = 2 * 86_400_000;
const RANDOM_NUMBER_MIN = 1e9;
const RANDOM_TEXT_MIN = 8;
const MEMBERS_MAX = 32;

interface Field {
    value: string;
    kind: number;
}

/** It has the fields of one child by their paths. */
export type Contents = Map<string, Field>;

export function contentsOf(job: {
    queue: string;
    value: string;
    key?: string;
    id?: string;
    token: string;
    headers?: object;
}): Contents {
    const fields: Contents = new Map([["queue", { value: job.queue, kind: PLAIN }]]);
    const add = (path: string, value: unknown, least: number) => {
        const members = typeof value === "object" && value !== null ? Object.entries(value) : [];
        if (members.length === 0) {
            fields.set(path, { value: JSON.stringify(value), kind: Math.max(least, kindOf(value)) });
        }
        for (const [name, member] of members) {
            add(`${path} ${JSON.stringify(name)}`, member, members.length > MEMBERS_MAX ? MAY_BE_RANDOM : least);
        }
    };
    add("", { value: JSON.parse(job.value) as unknown, key: job.key ?? null }, PLAIN);
    if (job.id !== job.token) add("id", job.id, PLAIN);
    for (const [name, value] of Object.entries(job.headers ?? {})) {
        fields.set(`headers ${name}`, { value: String(value), kind: INCIDENTAL });
    }
    return fields;
}

/** Gives the number of the saved child for each asked one. */
export function savedNumbers(name: string, saved: Contents[], asked: Contents[]): number[] {
    const advice = "make the list of children in a step, so that each delivery gets the same.";
    const refuse = (problem: string) => refusal(`The call '${name}' ${problem}: ${advice}`, STEP_DIFFERS);
    if (saved.length !== asked.length) throw refuse("had another number of children before");
    const { lasting, renewed } = dividedPaths(saved, asked);
    const valuesOf = (child: Contents, paths: string[]) => JSON.stringify(paths.map((path) => child.get(path)?.value));
    const numbers = Map.groupBy(saved.keys(), (number) => valuesOf(saved[number]!, lasting));
    const found = asked.flatMap((child) => numbers.get(valuesOf(child, lasting))?.shift() ?? []);
    if (found.length !== asked.length) throw refuse("had other children before");
    for (const children of [saved, asked]) {
        const count = (paths: string[]) => new Set(children.map((child) => valuesOf(child, paths))).size;
        if (count([...lasting, ...renewed]) === count(lasting)) continue;
        throw refuse(
            "has children that differ only in values that have changed, so their results cannot be told apart",
        );
    }
    return found;
}

/** Gives the fields that must stay the same, and those whose new values may be random. */
function dividedPaths(saved: Contents[], asked: Contents[]): { lasting: string[]; renewed: string[] } {
    const paths = { lasting: [] as string[], renewed: [] as string[] };
    const valuesIn = (fields: Field[]) => new Set(fields.map(({ value }) => value));
    for (const path of new Set([...saved, ...asked].flatMap((child) => [...child.keys()]))) {
        const [before = [], now = []] = [saved, asked].map((all) => all.flatMap((child) => child.get(path) ?? []));
        const varying = [before, now].filter((side) => side.length < saved.length || valuesIn(side).size > 1).flat();
        const kind = varying.reduce((least, field) => Math.min(least, field.kind), INCIDENTAL);
        const isOnBothSides = before.length > 0 && now.length > 0;
        const isEven = isOnBothSides ? before.length === now.length : before.length + now.length === saved.length;
        const isNew = isEven && valuesIn(before).isDisjointFrom(valuesIn(now));
        if (!isNew || path === "queue" || (kind === PLAIN && isOnBothSides)) paths.lasting.push(path);
        else if (kind !== INCIDENTAL) paths.renewed.push(path);
    }
    return paths;
}

function kindOf(value: unknown): number {
    const byTime = (...times: number[]) =>
        times.some((ms) => Math.abs(ms - Date.now()) < PRESENT_MS) ? INCIDENTAL : MAY_BE_RANDOM;
    if (typeof value === "string") {
        if (Buffer.byteLength(value) < RANDOM_TEXT_MIN) return PLAIN;
        return byTime(Date.parse(/^(\d{4}-\d\d-\d\d).\d\d:\d\d:\d\d/.exec(value)?.[1] ?? ""));
    }
    if (typeof value !== "number") return typeof value === "object" && value !== null ? MAY_BE_RANDOM : PLAIN;
    if (Number.isInteger(value) && Math.abs(value) < RANDOM_NUMBER_MIN) return PLAIN;
    return byTime(value * 1e3, value, value / 1e3, value / 1e6);
}
