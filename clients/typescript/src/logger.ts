import { inspect } from "node:util";

/** `console`, pino and winston have this form. */
export interface Logger {
    info(message: string): unknown;
    warn(message: string): unknown;
    error(message: string): unknown;
}

export function quoted(text: string): string {
    return inspect(text, { breakLength: Infinity, colors: false });
}

/** Users' text must not steer a terminal. */
export function escaped(text: string): string {
    return text.replace(/\p{Cc}/gu, (control) => quoted(control).slice(1, -1));
}

function ignore(): void {}

function write(message: string): void {
    // Without a listener, EPIPE ends the process. That happens at Ctrl-C with `node worker.js 2>&1 | tee log`.
    const { stderr } = process;
    stderr.write(`kontiki: ${message.split("\n").map(escaped).join("\n")}\n`, (error) => {
        if (error && !stderr.listeners("error").includes(ignore)) stderr.once("error", ignore);
    });
}

export const STDERR: Logger = { info: write, warn: write, error: write };

export function checkLogger(logger: Logger): Logger {
    if ((["info", "warn", "error"] as const).every((level) => typeof logger?.[level] === "function")) return logger;
    throw new TypeError("logger must have the methods info, warn and error, as console does.");
}
