// The program of the Dispatcher's thread. The Runner ends the thread after the message `done`.
import { parentPort, workerData } from "node:worker_threads";

import { Transport } from "../transport.js";
import { Dispatcher } from "./dispatcher.js";
import type { ThreadData, ToDispatcher, ToRunner } from "./messages.js";
import { Routes } from "./routes.js";
import { Slots } from "./slots.js";

const { plan, settings, asksForTokens, slots } = workerData as ThreadData;
let wantedToken: { resolve: (token: string) => void; reject: (error: Error) => void } | undefined;

function post(message: ToRunner): void {
    parentPort?.postMessage(message);
}

function askForToken(): Promise<string> {
    post({ type: "needToken" });
    return new Promise((resolve, reject) => (wantedToken = { resolve, reject }));
}

const transport = new Transport(asksForTokens ? { ...settings, token: askForToken } : settings);
const routes = new Routes(transport, plan.queues, plan.name);
const dispatcher = new Dispatcher(plan, routes, new Slots(plan.concurrency, slots), post);

parentPort?.on("message", (message: ToDispatcher) => {
    switch (message.type) {
        case "succeeded":
            return dispatcher.collectSuccesses(message.slots);
        case "ended":
            return dispatcher.onEnded(message.slot, message.verdict);
        case "token":
            return wantedToken?.resolve(message.token);
        case "noToken":
            return wantedToken?.reject(new Error(message.reason));
        case "stop":
            return dispatcher.stop(message.at);
    }
});
void dispatcher.start();
