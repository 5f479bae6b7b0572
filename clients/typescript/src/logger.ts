/** `console`, pino and winston have this form. */
export interface Logger {
    info(message: string): unknown;
    warn(message: string): unknown;
    error(message: string): unknown;
}

function ignore(): void {}

function write(message: string): void {
    // Without a listener, EPIPE ends the process. That happens at Ctrl-C with `node worker.js 2>&1 | tee log`.
    const { stderr } = process;
    stderr.write(`kontiki: ${message}\n`, (error) => {
        if (error && !stderr.listeners("error").includes(ignore)) stderr.once("error", ignore);
    });
}

export const STDERR: Logger = { info: write, warn: write, error: write };

export function checkLogger(logger: Logger): Logger {
    if ((["info", "warn", "error"] as const).every((level) => typeof logger?.[level] === "function")) return logger;
    throw new TypeError("logger must have the methods info, warn and error, as console does.");
}
