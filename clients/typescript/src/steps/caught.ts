// The errors of steps that a handler has caught. Later deliveries get them again, so a fallback stays chosen.
import { withCauses, type FailedStep } from "./errors.js";

const TEXT_MAX = 1000;
const MEMBERS_MAX = 32;
const DEPTH_MAX = 3;
/** The fields of an error have at most so many characters of JSON. */
const FIELDS_MAX = 8000;
/** The errors of HTTP clients hold their requests. Everyone who may read the queue can see a saved error. */
const SECRET_NAME = /authorization|^auth$|token|secret|passw|cookie|credential|api.?key/i;
const SECRET_TEXT = /(token|secret|passw|api.?key)\w{0,8}(=|" ?:)|:\/\/[^/@]{1,200}@/i;
const CLASSES = Symbol.for("kontiki.classes");

interface Described {
    type?: string;
    message?: string;
    classes?: string[];
    fields?: object;
    /** The function has thrown this value, which is no error. */
    thrown?: unknown;
}

/** An error is saved only when the handler goes on behind it. */
export class CaughtErrors {
    readonly #unsaved = new Map<string, { error: unknown; saving?: Promise<unknown> }>();
    /** The errors of one `round` came before the handler went on, and stand in their order. */
    readonly #saved = new Map<string, { error: unknown; round?: object }>();

    get hasUnsaved(): boolean {
        return this.#unsaved.size > 0;
    }

    note(name: string, error: unknown): void {
        this.#unsaved.set(name, { error });
    }

    replay(name: string, text: string): unknown {
        const error = restored(JSON.parse(text) as Described);
        this.#saved.set(name, { error });
        return error;
    }

    /** It resolves when the broker has all errors so far. An error that comes meanwhile may not be caught. */
    async save(send: (name: string, text: string) => Promise<unknown>): Promise<void> {
        const round = [...this.#unsaved];
        for (const [name, { error }] of round) if (!this.#saved.has(name)) this.#saved.set(name, { error, round });
        for (const [name, entry] of round) {
            await (entry.saving ??= send(name, JSON.stringify(described(entry.error))));
            this.#unsaved.delete(name);
        }
    }

    /**
     * These saved errors have ended the delivery after all, so the next one runs their steps again.
     * `Promise.all` gives only its first error. Nobody has handled the later ones of that round, so they count too.
     */
    behind(error: unknown): FailedStep[] {
        const causes = withCauses(error);
        const [failed, rounds] = [[] as FailedStep[], new Set<object | undefined>()];
        for (const [name, own] of this.#saved) {
            if (!causes.has(own.error) && !rounds.has(own.round)) continue;
            failed.push({ kind: "step", name });
            if (own.round) rounds.add(own.round);
        }
        return failed;
    }
}

function described(error: unknown): Described {
    if (!(error instanceof Error)) return { thrown: copyOf(error, DEPTH_MAX) };
    const classes: string[] = [];
    for (let one = Object.getPrototypeOf(error) as object; one instanceof Error;) {
        classes.push(one.constructor.name);
        one = Object.getPrototypeOf(one) as object;
    }
    let room = FIELDS_MAX;
    const members = Object.entries({ ...error, cause: error.cause, code: (error as { code?: unknown }).code });
    const fields = members
        .map(([name, value]) => [name, copyOf(value, DEPTH_MAX, name)] as const)
        .filter((field) => {
            const size = JSON.stringify(field).length;
            return size <= room && (room -= size) >= 0;
        });
    const [type, message] = [error.name, error.message].map((text) => String(text).slice(0, TEXT_MAX));
    return { type, message, classes, fields: Object.fromEntries(fields) };
}

/** Keeps the part of a value that JSON can hold, apart from secrets. */
function copyOf(value: unknown, depth: number, field = ""): unknown {
    if (typeof value === "string") {
        const text = value.slice(0, TEXT_MAX);
        return SECRET_NAME.test(field) || SECRET_TEXT.test(text) ? "[hidden]" : text;
    }
    if (value === null || typeof value === "number" || typeof value === "boolean") return value;
    if (typeof value !== "object" || depth === 0) return undefined;
    if (Array.isArray(value)) return value.slice(0, MEMBERS_MAX).map((one) => copyOf(one, depth - 1, field));
    const own = value instanceof Error ? { ...value, name: value.name, message: value.message } : value;
    const members = Object.entries(own).filter(([name]) => !name.startsWith("_"));
    const copies = members.slice(0, MEMBERS_MAX).map(([name, one]) => [name, copyOf(one, depth - 1, name)]);
    return Object.fromEntries(copies);
}

function restored({ type, message, classes = [], fields, thrown }: Described): unknown {
    if (type === undefined) return thrown;
    const error = new Error(message);
    for (const [name, value] of Object.entries({ name: type, ...fields })) {
        Object.defineProperty(error, name, { value, writable: true, configurable: true, enumerable: name !== "name" });
    }
    Object.defineProperty(error, CLASSES, { value: classes });
    // The library's own classes look for these marks.
    for (const name of classes) Object.defineProperty(error, Symbol.for(`kontiki.${name}`), { value: true });
    if (classes.length > 0 && !Object.hasOwn(Error, Symbol.hasInstance)) {
        Reflect.defineProperty(Error, Symbol.hasInstance, { value: hasInstance, configurable: true });
    }
    return error;
}

/**
 * JavaScript cannot find a class by its name. So the subclasses of `Error` inherit this test, from the first restored
 * error on. It accepts such an error by the names of its classes, and changes nothing for any other value.
 */
function hasInstance(this: new () => object, value: unknown): boolean {
    if (Function.prototype[Symbol.hasInstance].call(this, value)) return true;
    if (typeof value !== "object" || value === null || !(CLASSES in value)) return false;
    if (!(value[CLASSES] as string[]).includes(this.name)) return false;
    // The error thereby gets the methods of its class.
    Reflect.setPrototypeOf(value, this.prototype as object);
    return true;
}
