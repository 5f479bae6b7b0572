/** Returns undefined unless the text is a JSON object. */
export function parseObject(text: string): Record<string, unknown> | undefined {
    if (!/^\s*\{/.test(text)) return undefined;
    try {
        return JSON.parse(text) as Record<string, unknown>;
    } catch {
        return undefined;
    }
}

/** JSON.stringify would turn these values into nothing, or into an empty object. */
export function checkJson<Value>(subject: string, value: Value): Value {
    if (typeof value !== "function" && typeof value !== "symbol" && !(value instanceof Promise)) return value;
    throw new TypeError(`${subject} must be a value that JSON can hold.`);
}

export function encode(subject: string, value: unknown, bytesMax: number): string {
    const text = JSON.stringify(checkJson(subject, value)) ?? "null";
    if (3 * text.length <= bytesMax || Buffer.byteLength(text) <= bytesMax) return text;
    throw new RangeError(`${subject} has ${Buffer.byteLength(text)} bytes as JSON. The limit is ${bytesMax}.`);
}

/** Text that is no JSON stays as it is, such as the output of a command. */
export function decode(text: unknown): unknown {
    try {
        return typeof text === "string" ? JSON.parse(text) : null;
    } catch {
        return text;
    }
}
