// The module for NestJS. It needs the packages @nestjs/common and @nestjs/core.
import { Inject, type DynamicModule, type FactoryProvider, type ModuleMetadata } from "@nestjs/common";
import { ModulesContainer } from "@nestjs/core";

import { checkOptions, checkQueueName } from "./checks.js";
import { Client, type ClientOptions } from "./client.js";
import { lifecycleModule } from "./nest/lifecycle.js";
import { KontikiWorkers } from "./nest/workers.js";
import type { Queue } from "./queue.js";
import type { WorkerOptions } from "./worker.js";

export { Handle } from "./nest/handle.js";
export { KontikiWorkers };

const OPTIONS = Symbol("KontikiOptions");

export interface KontikiOptions extends ClientOptions {
    urls: string | readonly string[];
    /** With false, this process only adds jobs. Default: true. */
    runWorkers?: boolean;
}

export type KontikiAsyncOptions = Pick<ModuleMetadata, "imports"> &
    Pick<FactoryProvider<KontikiOptions>, "inject" | "useFactory">;

export interface QueueOptions {
    /** For `Queue.ensure` at the start. With false, the application starts without asking a broker. */
    rules?: Parameters<Queue["ensure"]>[0] | false;
    worker?: WorkerOptions;
}

export function getQueueToken(name: string): string {
    return `KontikiQueue:${checkQueueName(name)}`;
}

/** Injects a `Queue` of `KontikiModule.registerQueue`. */
export function InjectQueue(name: string): PropertyDecorator & ParameterDecorator {
    return Inject(getQueueToken(name));
}

class KontikiQueueModule {}

/** Provides `Client`, `KontikiWorkers` and the registered queues to all modules. */
export class KontikiModule {
    static forRoot(options: KontikiOptions): DynamicModule {
        return KontikiModule.forRootAsync({ useFactory: () => options });
    }

    static forRootAsync(options: KontikiAsyncOptions): DynamicModule {
        const { imports: own = [], ...factory } = checkOptions(options, ["imports", "inject", "useFactory"]);
        const imports = [...own, lifecycleModule()];
        const providers = [
            { provide: OPTIONS, ...factory },
            { provide: Client, inject: [OPTIONS], useFactory: newClient },
            { provide: KontikiWorkers, inject: [Client, ModulesContainer, OPTIONS], useFactory: newWorkers },
        ];
        return { module: KontikiModule, global: true, imports, providers, exports: [Client, KontikiWorkers] };
    }

    /** Creates the queue, before any provider that injects it. */
    static registerQueue(name: string, options: QueueOptions = {}): DynamicModule {
        const { rules, worker } = checkOptions(options, ["rules", "worker"]);
        const useFactory = async (client: Client) => {
            const queue = client.queue(name);
            if (rules !== false) await queue.ensure(rules);
            return queue;
        };
        const provider = { provide: getQueueToken(name), inject: [Client], useFactory };
        // It is a provider of its own, because a test may replace the queue's.
        const registration = {
            provide: Symbol(`KontikiRegistration:${name}`),
            inject: [KontikiWorkers],
            useFactory: (workers: KontikiWorkers) => (workers.register(name, worker), name),
        };
        return { module: KontikiQueueModule, global: true, providers: [provider, registration], exports: [provider] };
    }
}

function newClient({ urls, runWorkers = true, ...options }: KontikiOptions): Client {
    if (typeof runWorkers !== "boolean") throw new TypeError("runWorkers must be true or false.");
    return new Client(urls, options);
}

function newWorkers(client: Client, modules: ModulesContainer, { runWorkers = true }: KontikiOptions): KontikiWorkers {
    return new KontikiWorkers(client, modules, runWorkers);
}
