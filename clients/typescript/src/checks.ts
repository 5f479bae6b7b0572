// Checks of arguments, for the mistakes that types do not catch, and for plain JavaScript.
import { inspect, types } from "node:util";

const DAY_MS = 86_400_000;
export const WAIT_MS_MAX = 11_574 * DAY_MS;

export function checkMs(name: string, value: number, least = 0): number {
    if (typeof value === "number" && value >= least) return value;
    throw new RangeError(`${name} must be a number of milliseconds of at least ${least}, not ${inspect(value)}.`);
}

/** Gives the milliseconds from now. A time in the past gives 0. */
export function checkWait(name: string, value: number | Date): number {
    const ms = types.isDate(value) ? value.getTime() - Date.now() : value;
    if (typeof ms === "number" && !Number.isNaN(ms)) return Math.max(ms, 0);
    throw new RangeError(`${name} must be a number of milliseconds or a Date, not ${inspect(value)}.`);
}

/** Like `checkWait`, for the wait of a verdict. */
export function checkWaitOfVerdict(value: number | Date): number {
    const ms = checkWait("waitMs", value);
    if (ms <= WAIT_MS_MAX) return ms;
    throw new RangeError(`waitMs must be at most ${WAIT_MS_MAX / DAY_MS} days, not ${inspect(value)}.`);
}

/** Gives whole milliseconds. */
export function checkDuration(name: string, value: number): number {
    if (checkMs(name, value) <= Number.MAX_SAFE_INTEGER) return Math.round(value);
    throw new RangeError(`${name} must be a finite number of milliseconds, not ${value}.`);
}

export function checkText(name: string, value: string): string {
    if (typeof value !== "string") throw new TypeError(`${name} must be a string, not ${typeof value}.`);
    if (value === "") throw new RangeError(`${name} must not be empty.`);
    return value;
}

export function checkFlag(name: string, value: boolean): boolean {
    if (typeof value === "boolean") return value;
    throw new TypeError(`${name} must be true or false, not ${inspect(value)}.`);
}

export function checkCount(name: string, value: number, least = 1): number {
    if (Number.isInteger(value) && value >= least) return value;
    throw new RangeError(`${name} must be a whole number of at least ${least}, not ${inspect(value)}.`);
}

export function checkQueueName(name: string, kind = "queue"): string {
    if (typeof name === "string" && /^[\w.-]+$/.test(name)) return name;
    throw new TypeError(`${inspect(name)} is not the name of a ${kind}. Use letters, digits, '.', '_' and '-'.`);
}

export function checkPrefix(prefix: string): string {
    if (typeof prefix === "string" && /^[\w.-]*$/.test(prefix)) return prefix;
    throw new TypeError(`prefix must be a string of letters, digits, '.', '_' and '-', unlike ${inspect(prefix)}.`);
}

export function checkOptions<Options extends object>(options: Options, known: (keyof Options & string)[]): Options {
    if (typeof options !== "object") throw new TypeError(`Give the options as an object with ${known.join(", ")}.`);
    const unknown = Object.keys(options).find((name) => !(known as string[]).includes(name));
    if (unknown !== undefined) throw new TypeError(`There is no option '${unknown}'. Use ${known.join(", ")}.`);
    return options;
}

type CamelCase<Name> = Name extends `${infer Head}_${infer Rest}` ? `${Head}${Capitalize<CamelCase<Rest>>}` : Name;
/** Each rule may also be written in camel case, such as `backoffMs`. */
export type InBothCases<Rules> = Rules & { [Name in keyof Rules as CamelCase<Name>]: Rules[Name] };

/** Gives the rules by the names of the HTTP API. */
export function inSnakeCase<Rules extends object>(rules: InBothCases<Rules>, what = "rules"): Rules {
    if (typeof rules !== "object") {
        throw new TypeError(`Give the ${what} as an object${what === "rules" ? ", such as { tries: 7 }" : ""}.`);
    }
    const named = new Map<string, unknown>();
    for (const [given, value] of Object.entries(rules)) {
        const name = given.replace(/(?<=[a-z])[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
        if (value === undefined) continue;
        if (named.has(name)) throw new TypeError(`${name} is given in two spellings.`);
        named.set(name, value);
    }
    return Object.fromEntries(named) as Rules;
}
