// The program of the library's thread. It has a Dispatcher for each running worker of the process.
import { parentPort } from "node:worker_threads";

import { advanceClockTo } from "../clock.js";
import { Transport } from "../transport.js";
import { Dispatcher } from "./dispatcher.js";
import { Isolation } from "./isolation.js";
import { LoopWatch } from "./loop-watch.js";
import type { FromThread, Opening, ToDispatcher, ToRunner, ToThread } from "./messages.js";
import { adoptNetwork } from "./network.js";
import { Routes } from "./routes.js";

const receivers = new Map<number, (message: ToDispatcher) => void>();
const dispatchers = new Set<Dispatcher>();
const isolation = new Isolation(dispatchers);
const loop = new LoopWatch(dispatchers, () => send({ type: "ping" }));

function send(message: FromThread): void {
    parentPort?.postMessage(message);
}

function open(worker: number, opening: Opening): void {
    const { plan, settings, asksForTokens } = opening;
    let wantedToken: { resolve: (token: string) => void; reject: (error: Error) => void } | undefined;

    function post(message: ToRunner): void {
        send({ worker, ...message });
        if (message.type !== "done") return;
        receivers.delete(worker);
        dispatchers.delete(dispatcher);
        transport.destroy();
    }

    function askForToken(): Promise<string> {
        post({ type: "needToken" });
        return new Promise((resolve, reject) => (wantedToken = { resolve, reject }));
    }

    adoptNetwork(opening.network);
    const transport = new Transport(asksForTokens ? { ...settings, token: askForToken } : settings);
    const dispatcher = new Dispatcher(
        opening,
        new Routes(transport, plan.queues, plan.name, plan.group),
        isolation,
        loop,
        post,
    );
    dispatchers.add(dispatcher);
    receivers.set(worker, (message) => {
        if (message.type === "token") wantedToken?.resolve(message.token);
        else if (message.type === "noToken") wantedToken?.reject(new Error(message.reason));
        else dispatcher.receive(message);
    });
    void dispatcher.start();
}

parentPort?.on("message", (message: ToThread) => {
    advanceClockTo(message.sentAt);
    if (message.type === "pong") loop.onPong();
    else if (message.type === "open") open(message.worker, message.opening);
    else receivers.get(message.worker)?.(message);
});
loop.ping(); // the answer sets the clock better than a message that has waited for the thread's start
