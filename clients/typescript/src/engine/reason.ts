// The text of a failure. An error's other properties stay out, because those of HTTP clients contain logins.
import { inspect, types } from "node:util";

const ERRORS_MAX = 8; // of the causes and of the members of groups

/** The first line is "Class: message: causes | further lines". The traces follow. Never throws. */
export function reasonOf(error: unknown, { hasClass = true } = {}): string {
    try {
        const seen = new Set<unknown>();
        const summary = summaryOf(error, seen);
        if (!isError(error)) return textOf(error);
        const kind = classOf(error);
        const needsClass = hasClass && summary !== kind && !summary.startsWith(`${kind}: `);
        const line = [needsClass ? `${kind}: ${summary}` : summary, [...seen].map(detailsOf).find(Boolean)];
        return `${line.filter(Boolean).join(" | ")}\n${[...seen].map(traceOf).join("\nCaused by: ")}`;
    } catch {
        return "The handler has thrown a value that cannot be printed.";
    }
}

/** It lacks the class. Never throws. */
export function firstLineOf(error: unknown): string {
    return reasonOf(error, { hasClass: false }).split("\n", 1).join();
}

/** Gives one line, and adds the errors in it to `seen`. */
export function summaryOf(error: unknown, seen = new Set<unknown>()): string {
    if (seen.has(error) || seen.size >= ERRORS_MAX) return "";
    seen.add(error);
    const own = linesOf(error)[0] ?? "";
    const causes = causesOf(error).map((cause) => summaryOf(cause, seen));
    const news = causes.filter((cause) => !own.includes(cause));
    return news.length > 0 ? `${own.replace(/\.$/, "")}: ${news.join("; ")}` : own;
}

/** Many subclasses set no name, and that of `pg` is "error". */
function classOf(error: Error): string {
    const name = String(error.name);
    return /^(error)?$/i.test(name) ? error.constructor.name || "Error" : name;
}

function linesOf(error: unknown): string[] {
    const text = textOf(error).trim();
    return ((text.startsWith("[\n") && issuesIn(text)) || text).split(/\r?\n/);
}

/** Zod's message is a JSON list of issues. The result is empty for any other text. */
function issuesIn(text: string): string {
    try {
        return (JSON.parse(text) as { path?: unknown[]; message: string }[])
            .map(({ path, message }) => (path?.length ? `${path.join(".")}: ` : "") + message.replaceAll("\n", " "))
            .join("; ");
    } catch {
        return "";
    }
}

/** A line that only marks a column says nothing once the lines are joined. */
function detailsOf(error: unknown): string {
    const further = linesOf(error).slice(1);
    return further
        .map((line) => line.trim())
        .filter((line) => line && line !== "^")
        .join(" ");
}

function causesOf(error: unknown): unknown[] {
    if (!isError(error)) return [];
    const { errors, suppressed, error: ofDisposal } = error as Error & Record<string, unknown>;
    const members: unknown[] = Array.isArray(errors) ? errors.slice(0, ERRORS_MAX) : [];
    // `using` throws this if a disposal fails after another error.
    if (error.name === "SuppressedError") members.push(suppressed, ofDisposal);
    return [...members, error.cause].filter((cause) => cause !== undefined && cause !== null);
}

function textOf(error: unknown): string {
    if (isError(error)) return String(error.message || classOf(error));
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
