// The promise of a step knows whether the handler still awaits it. So a wait that has lost a race holds nothing up.
import { Suspended } from "./errors.js";

type Reaction = ((outcome: never) => unknown) | null | undefined;

/** Gives the promise that the handler has got for a step. */
export type Outcome = () => Watched<unknown>;

interface Contest {
    members: number;
    isDecided: boolean;
}

/** `Promise.race` and `Promise.any` give one function to all their members. The key is that function. */
const contests = new WeakMap<object, Contest>();

function joinContest(reaction: object): Contest {
    const contest = contests.get(reaction) ?? { members: 0, isDecided: false };
    contests.set(reaction, contest);
    contest.members++;
    return contest;
}

function isOfEngine(reaction: Reaction): reaction is NonNullable<Reaction> {
    return reaction?.name === "" && Function.prototype.toString.call(reaction).endsWith("{ [native code] }");
}

export class Watched<Value> extends Promise<Value> {
    /** It counts each `await`. */
    #awaits = 0;
    /** Each tells whether one user of `then` still needs the outcome. */
    readonly #needs: (() => boolean)[] = [];
    #isInThen = false;

    /** @param onUse runs when the promise, or one that is derived from it, gets a further user. */
    constructor(
        inner: Promise<Value>,
        private readonly onUse: () => void,
    ) {
        super((resolve, reject) => void inner.then(resolve, reject));
    }

    static {
        // `await` and the combinators read this property. They use the promise as it is only if they get `Promise`.
        void Object.defineProperty(this.prototype, "constructor", {
            get(this: object) {
                if (#awaits in this && !this.#isInThen) {
                    this.#awaits++;
                    this.onUse();
                }
                return Promise;
            },
        });
    }

    get isUsed(): boolean {
        return this.#awaits + this.#needs.length > 0;
    }

    get isAwaited(): boolean {
        return this.#awaits > 0 || this.#needs.some((needs) => needs());
    }

    /** Its rejection will not count as an unhandled one. */
    ignoreRejection(): void {
        void this.#then(undefined, () => {});
    }

    override then<Next = Value, Other = never>(
        onValue?: ((value: Value) => Next | PromiseLike<Next>) | null,
        onError?: ((error: unknown) => Other | PromiseLike<Other>) | null,
    ): Promise<Next | Other> {
        this.onUse();
        if (!isOfEngine(onValue)) {
            const inner = this.#then<Next, Other>(onValue, onError);
            const derived = new Watched<Next | Other>(inner, this.onUse);
            // The handler may unwind before it awaits this promise.
            inner.catch((error: unknown) => error instanceof Suspended && derived.ignoreRejection());
            this.#needs.push(() => !derived.isUsed || derived.isAwaited);
            return derived;
        }
        // A combinator has just read `constructor`.
        this.#awaits = Math.max(this.#awaits - 1, 0);
        const [values, errors] = [joinContest(onValue), joinContest(onError ?? {})];
        // Only a race shares both functions, and it also ends with its first error.
        this.#needs.push(() => !values.isDecided && !(errors.isDecided && values.members > 1));
        return this.#then(
            (value) => ((values.isDecided = true), onValue(value)),
            onError && ((error) => ((errors.isDecided = true), onError(error))),
        );
    }

    #then<Next, Other>(
        onValue?: ((value: Value) => Next | PromiseLike<Next>) | null,
        onError?: ((error: unknown) => Other | PromiseLike<Other>) | null,
    ): Promise<Next | Other> {
        this.#isInThen = true;
        const derived = super.then(onValue, onError);
        this.#isInThen = false;
        return derived;
    }
}
