// The decorator for handlers, and the search for its methods.
import type { Type } from "@nestjs/common";
import { ContextIdFactory, INQUIRER, ModuleRef, REQUEST, type ModulesContainer } from "@nestjs/core";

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

interface Wrapper {
    token: unknown;
    isFactory: boolean;
    isTransient: boolean;
    isDependencyTreeStatic(): boolean;
    isDependencyTreeDurable(): boolean;
}

interface Found extends Mark {
    work: (job: Job) => unknown;
    hasEnhancers: boolean;
}

type Decorator<Method> = (prototype: object, method: string | symbol, descriptor: { value?: Method }) => void;
type Methods = Record<Mark["method"], (job: Job) => unknown>;

const ENHANCERS = ["__guards__", "__interceptors__", "__pipes__", "__exceptionFilters__"];

const marks = new Map<object, Mark[]>(); // by prototype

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
export function* findHandlers(modules: ModulesContainer): Iterable<Found> {
    const seen = new Set<unknown>();
    for (const module of modules.values()) {
        for (const wrapper of [...module.providers.values(), ...module.controllers.values()]) {
            const instance = wrapper.instance as Methods | undefined;
            // A scoped factory has no instance yet, so only its token can name the class.
            const type = isScopedFactory(wrapper) ? (wrapper.token as Type) : wrapper.metatype;
            const prototype: unknown = instance ? Object.getPrototypeOf(instance) : type?.prototype;
            if (wrapper.isAlias || seen.has(prototype)) continue;
            seen.add(prototype);
            for (const mark of marksOf(prototype)) {
                const injector = module.getProviderByKey<ModuleRef>(ModuleRef).instance;
                const work = async (job: Job) => {
                    const owner = isShared(wrapper) ? instance! : await instanceFor(job, injector, wrapper);
                    return owner[mark.method]!(job);
                };
                // Those of a controller's class are meant for its routes.
                const { constructor, [mark.method]: method } = prototype as Methods;
                const isController = module.controllers.has(wrapper.token);
                const hasEnhancers = isEnhanced(method!) || (!isController && isEnhanced(constructor));
                yield { ...mark, work, hasEnhancers };
            }
        }
    }
}

/** @internal Gives the handlers that a scoped factory may hide. The application may also have left them out. */
export function findHidden(modules: ModulesContainer, found: Mark[]): Mark[] {
    if (![...modules.values()].some(({ providers }) => [...providers.values()].some(isScopedFactory))) return [];
    const known = new Set(found.map(({ queue, name }) => `${queue} ${name}`));
    return [...marks.values()].flat().filter(({ queue, name }) => !known.has(`${queue} ${name}`));
}

/** Nest's decorators for guards, interceptors, pipes and filters leave these keys. */
function isEnhanced(target: object): boolean {
    return ENHANCERS.some((key) => Reflect.hasMetadata(key, target));
}

function isShared(wrapper: Wrapper): boolean {
    return wrapper.isDependencyTreeStatic() && !wrapper.isTransient;
}

function isScopedFactory(wrapper: Wrapper): boolean {
    return wrapper.isFactory && !isShared(wrapper) && wrapper.token !== REQUEST && wrapper.token !== INQUIRER;
}

function marksOf(prototype: unknown): Mark[] {
    if (!prototype) return [];
    const own = marks.get(prototype) ?? [];
    const inherited = marksOf(Object.getPrototypeOf(prototype));
    return [...own, ...inherited.filter(({ method }) => !own.some((mark) => mark.method === method))];
}

/** In the request scope, the job is the request. As in Nest's router, a durable tree gets the strategy's payload. */
function instanceFor(job: Job, injector: ModuleRef, wrapper: Wrapper): Promise<Methods> {
    const context = ContextIdFactory.getByRequest(job);
    const request = wrapper.isDependencyTreeDurable() ? (context.payload ?? job) : Object.assign(job, context.payload);
    injector.registerRequestByContextId(request, context);
    return injector.resolve<unknown, Methods>(wrapper.token as Type, context);
}
