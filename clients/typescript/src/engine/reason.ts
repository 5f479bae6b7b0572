// The text of a failure. An error's other properties stay out, because those of HTTP clients contain logins.
import { inspect, types } from "node:util";

const ERRORS_MAX = 8; // of the causes and of the members of groups

/** The first line has the messages of the error and of its causes. Their traces follow. Never throws. */
export function reasonOf(error: unknown): string {
    try {
        const seen = new Set<unknown>();
        const summary = summaryOf(error, seen);
        if (!isError(error)) return textOf(error);
        return `${summary}\n${[...seen].map(traceOf).join("\nCaused by: ")}`;
    } catch {
        return "The handler has thrown a value that cannot be printed.";
    }
}

/** Never throws. */
export function firstLineOf(error: unknown): string {
    return reasonOf(error).split("\n", 1).join();
}

/** Gives one line, and adds the errors in it to `seen`. */
export function summaryOf(error: unknown, seen = new Set<unknown>()): string {
    if (seen.has(error) || seen.size >= ERRORS_MAX) return "";
    seen.add(error);
    const own = textOf(error).trim().split("\n", 1).join();
    const causes = causesOf(error).map((cause) => summaryOf(cause, seen));
    const news = causes.filter((cause) => !own.includes(cause));
    return news.length > 0 ? `${own.replace(/\.$/, "")}: ${news.join("; ")}` : own;
}

function causesOf(error: unknown): unknown[] {
    if (!isError(error)) return [];
    const { errors } = error as { errors?: unknown };
    const members: unknown[] = Array.isArray(errors) ? errors.slice(0, ERRORS_MAX) : [];
    return [...members, error.cause].filter((cause) => cause !== undefined && cause !== null);
}

function textOf(error: unknown): string {
    if (isError(error)) return String(error.message || error.name);
    return typeof error === "string" ? error : inspect(error, { depth: 0, breakLength: Infinity });
}

/** A stack lacks a message that was changed after the error was made. */
function traceOf(error: unknown): string {
    const text = textOf(error);
    const stack = isError(error) ? String(error.stack ?? text) : text;
    return stack.includes(text) ? stack : `${text}\n${stack}`;
}

function isError(value: unknown): value is Error {
    return value instanceof Error || types.isNativeError(value);
}
