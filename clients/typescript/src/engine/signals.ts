// One listener for SIGTERM and SIGINT, which all workers of the process share.
import { constants } from "node:os";

import { nowMs, setTimeout, timerMsUntil } from "../clock.js";
import type { Runner } from "./runner.js";
import type { WorkerLog } from "./worker-log.js";

const SIGNALS = ["SIGTERM", "SIGINT"] as const;
const OURS = Symbol.for("kontiki.listener"); // also marks the listener of another copy of the package
const ECHO_MS = 200; // npm forwards a Ctrl-C that the process has got already
const CLEANUP_MS = 5000; // for the application's code after run()
const HURRIED_CLEANUP_MS = 1000;
/** A process without cleanup gets this time to write its last lines. */
const LOG_MS = 100;
const NOTICE_MS = 1000; // a process that ends sooner needs no explanation

interface Shutdown {
    signal: NodeJS.Signals;
    at: number;
    graceMs: number;
    /** Without our listener, the signal would have ended the process. */
    endsProcess: boolean;
    hasCleanup: boolean;
    isHurried: boolean;
}

const runners = new Set<Runner>();
const listeners = SIGNALS.map((signal) => [signal, Object.assign(() => onSignal(signal), { [OURS]: true })] as const);
let shutdown: Shutdown | undefined;

/** Call the returned function when the worker has ended. */
export function watchSignals(runner: Runner): () => void {
    // Ours come first, because a listener of `process.once` is gone after its call.
    if (runners.size === 0) for (const [signal, listener] of listeners) process.prependListener(signal, listener);
    runners.add(runner);
    if (shutdown?.endsProcess) runner.stop();
    return () => {
        runners.delete(runner);
        if (runners.size > 0) return;
        for (const [signal, listener] of listeners) process.off(signal, listener);
        if (shutdown?.endsProcess) endProcessLater(shutdown, runner.log);
        shutdown = undefined;
    };
}

function onSignal(signal: NodeJS.Signals): void {
    shutdown ??= {
        signal,
        at: nowMs(),
        graceMs: Math.max(...[...runners].map(({ plan }) => plan.graceMs)),
        endsProcess: process.listeners(signal).every((listener) => OURS in listener),
        hasCleanup: [...runners].some(({ plan }) => !plan.hasNoCleanup),
        isHurried: false,
    };
    shutdown.isHurried ||= signal === "SIGINT" && nowMs() >= shutdown.at + ECHO_MS;
    for (const runner of runners) {
        runner.stop(signal);
        if (shutdown.isHurried) runner.endGrace();
    }
}

/** The timers do not keep the process alive. They fire only if something else does, such as a web server. */
function endProcessLater({ signal, at, graceMs, hasCleanup, isHurried }: Shutdown, log: WorkerLog): void {
    if (!hasCleanup) return void setTimeout(() => raise(signal), LOG_MS).unref();
    const endsAt = isHurried ? nowMs() + HURRIED_CLEANUP_MS : Math.max(at + graceMs, nowMs()) + CLEANUP_MS;
    setTimeout(() => raise(signal), timerMsUntil(endsAt)).unref();
    if (isHurried) return;
    setTimeout(() => {
        const endsAtCtrlC = process.listenerCount("SIGINT") === 0;
        if (endsAtCtrlC && process.pid === 1) process.once("SIGINT", () => raise("SIGINT"));
        log.lingering(timerMsUntil(endsAt), endsAtCtrlC);
    }, NOTICE_MS).unref();
}

function raise(signal: NodeJS.Signals): void {
    // The kernel drops a signal without a listener for the first process of a container.
    if (process.pid === 1 && runners.size === 0) process.exit(128 + constants.signals[signal]);
    process.kill(process.pid, signal);
}
