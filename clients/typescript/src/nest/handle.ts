// The decorator for handlers, and the search for its methods.
import type { Type } from "@nestjs/common";
import { ContextIdFactory, ModuleRef, type ModulesContainer } from "@nestjs/core";

import { checkQueueName, checkText } from "../checks.js";
import type { HandlerOf, JobTypes, NameOf } from "../job-types.js";
import type { Job } from "../job.js";
import type { HandleOptions } from "../worker.js";

interface Mark {
    queue: string;
    name: string;
    options: HandleOptions;
    method: string | symbol;
}

type Decorator<Method> = (prototype: object, method: string | symbol, descriptor: { value?: Method }) => void;
type Methods = Record<Mark["method"], (job: Job) => unknown>;

const marks = new WeakMap<object, Mark[]>(); // by prototype

/**
 * Makes a method of a provider the handler for the jobs of one name, as `Worker.handle` does.
 * `@Handle<Jobs, "welcome">("mail", "welcome")` also checks the method's types.
 */
export function Handle(queue: string, name: string, options?: HandleOptions): Decorator<(job: never) => unknown>;
export function Handle<Jobs extends JobTypes<Jobs>, Name extends NameOf<Jobs>>(
    queue: string,
    name: Name,
    options?: HandleOptions,
): Decorator<HandlerOf<Jobs, Name>>;
export function Handle(queue: string, name: string, options: HandleOptions = {}): Decorator<unknown> {
    checkQueueName(queue);
    checkText("The name of a job", name);
    return (prototype, method, descriptor) => {
        if (typeof prototype !== "object" || typeof descriptor?.value !== "function") {
            throw new TypeError(`@Handle("${queue}", "${name}") must decorate a method that is not static.`);
        }
        marks.set(prototype, [...(marks.get(prototype) ?? []), { queue, name, options, method }]);
    };
}

/** @internal A class counts once, also if several modules or tokens provide it. */
export function* findHandlers(modules: ModulesContainer): Iterable<Mark & { work: (job: Job) => unknown }> {
    const seen = new Set<unknown>();
    for (const module of modules.values()) {
        for (const wrapper of [...module.providers.values(), ...module.controllers.values()]) {
            const instance = wrapper.instance as Methods | undefined;
            const prototype: unknown = instance ? Object.getPrototypeOf(instance) : wrapper.metatype?.prototype;
            if (wrapper.isAlias || seen.has(prototype)) continue;
            seen.add(prototype);
            for (const mark of marksOf(prototype)) {
                const isShared = wrapper.isDependencyTreeStatic() && !wrapper.isTransient;
                const injector = module.getProviderByKey<ModuleRef>(ModuleRef).instance;
                const work = async (job: Job) => {
                    const owner = isShared ? instance! : await instanceFor(job, injector, wrapper.token as Type);
                    return owner[mark.method]!(job);
                };
                yield { ...mark, work };
            }
        }
    }
}

function marksOf(prototype: unknown): Mark[] {
    if (!prototype) return [];
    const own = marks.get(prototype) ?? [];
    const inherited = marksOf(Object.getPrototypeOf(prototype));
    return [...own, ...inherited.filter(({ method }) => !own.some((mark) => mark.method === method))];
}

/** In the request scope, the job is the request. */
function instanceFor(job: Job, injector: ModuleRef, token: Type): Promise<Methods> {
    const context = ContextIdFactory.create();
    injector.registerRequestByContextId(job, context);
    return injector.resolve<unknown, Methods>(token, context);
}
