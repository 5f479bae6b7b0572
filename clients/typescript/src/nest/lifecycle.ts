// Starts the workers after all other providers, and stops them first, so that running jobs still have their database.
import type { DynamicModule } from "@nestjs/common";
import { ModulesContainer } from "@nestjs/core";

import { KontikiWorkers } from "./workers.js";

class KontikiWorkerModule {}

/** It is a module of its own, because Nest starts global modules first. */
export function lifecycleModule(): DynamicModule {
    const provider = { provide: "KontikiLifecycle", inject: [KontikiWorkers, ModulesContainer], useFactory: newHooks };
    return { module: KontikiWorkerModule, providers: [provider] };
}

function newHooks(workers: KontikiWorkers, modules: ModulesContainer): object {
    // Nest starts the module with the least distance last, and destroys it first. Usually that is the root.
    for (const module of modules.values()) if (module.metatype === KontikiWorkerModule) module.distance = -1;
    return {
        onModuleInit: () => workers.prepare(),
        onApplicationBootstrap: () => workers.start(),
        onModuleDestroy: () => workers.stop(),
    };
}
