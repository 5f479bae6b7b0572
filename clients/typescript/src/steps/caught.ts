// The errors of steps that a handler has caught. Later deliveries get them again, so a fallback stays chosen.
import { withCauses, type FailedStep } from "./errors.js";

const TEXT_MAX = 1000;
const MEMBERS_MAX = 32;
const DEPTH_MAX = 3;
/** The fields of an error have at most so many characters of JSON. */
const FIELDS_MAX = 8000;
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
    readonly #saved = new Map<string, unknown>();

    get hasUnsaved(): boolean {
        return this.#unsaved.size > 0;
    }

    note(name: string, error: unknown): void {
        this.#unsaved.set(name, { error });
    }

    replay(name: string, text: string): unknown {
        this.#saved.set(name, restored(JSON.parse(text) as Described));
        return this.#saved.get(name);
    }

    /** It resolves when the broker has all errors so far. An error that comes meanwhile may not be caught. */
    async save(send: (name: string, text: string) => Promise<unknown>): Promise<void> {
        for (const [name, entry] of [...this.#unsaved]) {
            this.#saved.set(name, entry.error);
            await (entry.saving ??= send(name, JSON.stringify(described(entry.error))));
            this.#unsaved.delete(name);
        }
    }

    /** These saved errors have ended the delivery after all, so the next one runs their steps again. */
    behind(error: unknown): FailedStep[] {
        const causes = withCauses(error);
        return [...this.#saved].filter(([, own]) => causes.has(own)).map(([name]) => ({ kind: "step", name }));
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
        .map(([name, value]) => [name, copyOf(value, DEPTH_MAX)] as const)
        .filter((field) => {
            const size = JSON.stringify(field).length;
            return size <= room && (room -= size) >= 0;
        });
    const [type, message] = [error.name, error.message].map((text) => String(text).slice(0, TEXT_MAX));
    return { type, message, classes, fields: Object.fromEntries(fields) };
}

/** Keeps the part of a value that JSON can hold. */
function copyOf(value: unknown, depth: number): unknown {
    if (typeof value === "string") return value.slice(0, TEXT_MAX);
    if (value === null || typeof value === "number" || typeof value === "boolean") return value;
    if (typeof value !== "object" || depth === 0) return undefined;
    if (Array.isArray(value)) return value.slice(0, MEMBERS_MAX).map((one) => copyOf(one, depth - 1));
    const own = value instanceof Error ? { ...value, name: value.name, message: value.message } : value;
    const members = Object.entries(own).filter(([name]) => !name.startsWith("_"));
    return Object.fromEntries(members.slice(0, MEMBERS_MAX).map(([name, one]) => [name, copyOf(one, depth - 1)]));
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
