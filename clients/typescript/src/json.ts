// The JSON of data, results and progress. A value that would arrive as another one is refused.
import { types } from "node:util";

// From here on, JSON has a number with an exponent, which no reader takes for an exact integer.
const DIGITS_BELOW = 1e21;
// A deeper value may have a cycle, which JSON.stringify reports.
const QUICK_DEPTH_MAX = 64;
// V8 skips through a text for this pattern, but tries each character for `\d{16}`.
const MANY_DIGITS = new RegExp("\\d".repeat(16));
const LONG_INTEGER = /(?:^|[[,:\s-])\d{16,}(?![\d.eE])/;

/** Returns undefined unless the text is a JSON object. */
export function parseObject(
    text: string,
    parse: (text: string) => unknown = JSON.parse,
): Record<string, unknown> | undefined {
    if (!/^\s*\{/.test(text)) return undefined;
    try {
        return parse(text) as Record<string, unknown>;
    } catch {
        return undefined;
    }
}

/** Gives a bigint for each integer that a number would round, and calls `onBigint` with it. */
export function parseExactly(text: string, onBigint?: (integer: bigint) => void): unknown {
    if (!MANY_DIGITS.test(text) || !LONG_INTEGER.test(text)) return JSON.parse(text);
    return JSON.parse(text, (_, value: unknown, { source = "" }: { source?: string } = {}) => {
        if (!/^-?\d{16,}$/.test(source) || String(value) === source) return value;
        onBigint?.(BigInt(source));
        return BigInt(source);
    });
}

export function roundingError(subject: string, integer: bigint): RangeError {
    return new RangeError(`${subject} has the integer ${integer}, which JavaScript would round. Send it as a string.`);
}

/**
 * Like JSON.stringify, which would silently turn a Set into `{}`, and NaN into null.
 *
 * @param isOutput An undefined result is null, so an array of results may have one too.
 */
export function stringify(subject: string, value: unknown, isOutput = false): string | undefined {
    if (isPlain(value, QUICK_DEPTH_MAX)) return JSON.stringify(value);
    const paths = new Map<unknown, string>();
    return JSON.stringify(value, function (this: Record<string, unknown>, key, converted: unknown) {
        const [outer, isItem] = [paths.get(this), Array.isArray(this)];
        const path = outer === undefined ? "" : isItem ? `${outer}[${key}]` : `${outer}${outer && "."}${key}`;
        const becomesNull = isItem && converted === undefined && !isOutput;
        const loss = becomesNull ? lost("undefined", "Use null.") : (lossInToJson(this[key]) ?? lossIn(converted));
        if (loss) {
            const place = path ? `has ${loss.what} at ${path}` : `is ${loss.what}`;
            throw new TypeError(`${subject} must be a value that JSON can hold, but it ${place}. ${loss.advice}`);
        }
        if (typeof converted === "object") paths.set(converted, path);
        return converted;
    });
}

export function encode(subject: string, value: unknown, bytesMax: number): string {
    const text = stringify(subject, value, true) ?? "null";
    if (3 * text.length <= bytesMax || Buffer.byteLength(text) <= bytesMax) return text;
    throw new RangeError(`${subject} has ${Buffer.byteLength(text)} bytes as JSON. The limit is ${bytesMax}.`);
}

/** Text that is no JSON stays as it is, such as the output of a command. */
export function decode(text: unknown, onBigint?: (integer: bigint) => void): unknown {
    try {
        return typeof text === "string" ? parseExactly(text, onBigint) : null;
    } catch {
        return text;
    }
}

/** Like `decode`, for a program that expects numbers. */
export function decodeResult(subject: string, text: unknown): unknown {
    let tooLarge: bigint | undefined;
    const value = decode(text, (integer) => (tooLarge = integer));
    if (tooLarge !== undefined) throw roundingError(subject, tooLarge);
    return value;
}

interface Loss {
    what: string;
    advice: string;
}

function lost(what: string, advice: string): Loss {
    return { what, advice };
}

/** True if the value needs no replacer, which makes JSON.stringify several times slower. It calls no `toJSON`. */
function isPlain(value: unknown, depth: number): boolean {
    if (typeof value !== "object" || value === null) return !lossIn(value);
    const fields = value as Record<string, unknown>;
    if (typeof fields.toJSON === "function") return fields.toJSON === Date.prototype.toJSON && !lossInToJson(value);
    if (depth === 0 || lossIn(value)) return false;
    if (Array.isArray(value)) {
        for (const item of value) if (item === undefined || !isPlain(item, depth - 1)) return false;
    } else {
        for (const name of Object.keys(fields)) if (!isPlain(fields[name], depth - 1)) return false;
    }
    return true;
}

/** The `toJSON` of these values hides their loss. */
function lossInToJson(value: unknown): Loss | undefined {
    if (types.isDate(value) && Number.isNaN(value.getTime())) return lost("an invalid Date", "Use null for it.");
    return Buffer.isBuffer(value) ? lost("a Buffer", 'Convert it with toString("base64").') : undefined;
}

/** It does not look into arrays and objects. */
function lossIn(value: unknown): Loss | undefined {
    if (typeof value === "number") return lossInNumber(value);
    if (typeof value === "function" || typeof value === "symbol") return lost(`a ${typeof value}`, "Leave it out.");
    if (typeof value !== "object" || value === null || Array.isArray(value)) return undefined;
    return Object.getPrototypeOf(value) === Object.prototype ? undefined : lossInInstance(value);
}

function lossInNumber(value: number): Loss | undefined {
    const size = Math.abs(value);
    if (size <= Number.MAX_SAFE_INTEGER) return undefined;
    if (!Number.isFinite(value)) return lost(String(value), "Use null or a string for it.");
    return size < DIGITS_BELOW ? lost(`the unsafe integer ${value}`, "Send such integers as strings.") : undefined;
}

/** An instance of the application's own class arrives as its fields. The built-in classes keep their content elsewhere. */
function lossInInstance(value: object): Loss | undefined {
    const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
    if (kind === "Error" || value instanceof Error) return lost("an Error", "Send its message.");
    if (kind === "Map") return lost("a Map", "Convert it with Object.fromEntries().");
    if (kind === "Promise") return lost("a Promise", "Await it.");
    if (kind === "Object") return undefined;
    if (Symbol.iterator in value) return lost(`a ${kind}`, "Convert it with Array.from().");
    return Object.keys(value).length > 0 ? undefined : lost(`a ${kind}`, "Convert it to plain data.");
}
