import { atDeadline } from "./clock.js";

/** Lets some callers in at once, and the others in their order. Their deadlines bound the waiting ones. */
export class Semaphore {
    readonly #waiting = new Set<() => void>();

    constructor(private free: number) {}

    /** Gives false at the deadline. Otherwise the caller must call `leave`. */
    enter(deadline: number): true | Promise<boolean> {
        if (this.free > 0) {
            this.free -= 1;
            return true;
        }
        return new Promise((resolve) => {
            const end = (hasEntered = true) => {
                cancel();
                this.#waiting.delete(end);
                resolve(hasEntered);
            };
            const cancel = atDeadline(deadline, () => end(false));
            this.#waiting.add(end);
        });
    }

    leave(): void {
        const [next] = this.#waiting;
        if (next) next();
        else this.free += 1;
    }
}
