// For the tests of an application: a real broker, or a client that needs none.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { checkMs, checkOptions } from "./checks.js";
import { Client } from "./client.js";
import { nowMs, sleep } from "./clock.js";
import { KontikiError } from "./errors.js";
import { Address } from "./http/address.js";

export { FakeClient } from "./fake/client.js";
export type { RecordedEvent } from "./fake/events.js";
export type { RecordedJob } from "./fake/entry.js";

export interface BrokerOptions {
    /** By default the variable `KONTIKI`, or else `kontiki` on the PATH. */
    program?: string;
    /** Further flags of `kontiki server`. */
    args?: readonly string[];
    /** The broker must be ready within this time. Default: 60,000. */
    timeoutMs?: number;
}

/** A running broker on 127.0.0.1. */
export interface Broker {
    /** The address for `Client`. */
    readonly url: string;
    /** HOST:PORT for Kafka clients, and for the flag `-b` of the commands. */
    readonly kafka: string;
    /** A client without a login. */
    readonly client: Client;
    /** Ends the broker, and removes its folder. The exit of the process does that too. */
    readonly stop: () => Promise<void>;
}

/**
 * Runs `kontiki server` on free ports in a temporary folder.
 *
 * @example
 * const broker = await startBroker();
 * after(broker.stop);
 */
export async function startBroker(options: BrokerOptions = {}): Promise<Broker> {
    checkOptions(options, ["program", "args", "timeoutMs"]);
    const { program = process.env.KONTIKI || "kontiki", args = [], timeoutMs = 60_000 } = options;
    const deadline = nowMs() + checkMs("timeoutMs", timeoutMs);
    const [kafka, peer, http] = (await freeAddresses(3)) as [string, string, string];
    const folder = mkdtempSync(join(tmpdir(), "kontiki-"));
    const log = join(folder, "log");
    const output = openSync(log, "w");
    const flags = ["--data", join(folder, "data"), "--kafka", kafka, "--peer", peer, "--http", http, ...args];
    const child = spawn(program, ["server", ...flags], { stdio: ["ignore", output, output], env: environment() });
    closeSync(output);
    const closed = new Promise((resolve) => child.on("close", resolve));

    const remove = () => {
        child.kill("SIGKILL");
        rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    };
    const stop = async () => {
        process.off("exit", remove);
        child.ref();
        remove();
        await closed;
    };
    process.on("exit", remove);

    const url = `http://${http}`;
    try {
        await once(child, "spawn").catch((cause: unknown) => {
            throw new KontikiError(`Cannot start ${program}. Install Kontiki, or set KONTIKI to the program's path.`, {
                cause,
            });
        });
        while (!(await isReady(url))) {
            if (child.exitCode !== null || child.signalCode !== null || nowMs() > deadline) {
                throw new KontikiError(`The broker has not become ready. Its log:\n${readFileSync(log, "utf8")}`);
            }
            await sleep(20);
        }
    } catch (error) {
        await stop();
        throw error;
    }
    child.unref();
    return { url, kafka, client: new Client(url), stop };
}

/** Variables such as KONTIKI_SEEDS would make this broker a part of a real cluster. */
function environment(): NodeJS.ProcessEnv {
    const kept = Object.entries(process.env).filter(([name]) => !name.startsWith("KONTIKI_"));
    return { ...Object.fromEntries(kept), KONTIKI_SHARDS: "1" };
}

async function freeAddresses(count: number): Promise<string[]> {
    const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
    await Promise.all(servers.map((server) => once(server, "listening")));
    const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
    await Promise.all(servers.map((server) => once(server.close(), "close")));
    return addresses;
}

function isReady(url: string): Promise<boolean> {
    const address = new Address(url);
    return address
        .exchange({ method: "GET", path: "/ready" }, nowMs() + 5000)
        .then(
            ({ status }) => status === 200,
            () => false,
        )
        .finally(() => address.close());
}
