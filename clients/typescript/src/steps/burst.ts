// Finds the waits and calls that have failed together, so that one redrive repeats them all.
import { failedStepsOf, type FailedStep } from "./errors.js";
import type { SavedStep } from "./types.js";

/**
 * Has the failed steps that began before the handler saw any of their errors.
 * A step that begins after such an error may be a fallback, which a redrive must not undo. So it ends the burst.
 */
export class Burst {
    #failed: FailedStep[] = [];
    /** The calls among those steps, also the open ones. */
    #begun = new Set<string>();
    #wasSeen = false;

    noteBegin(saved: SavedStep | undefined): void {
        if (this.#wasSeen) [this.#failed, this.#begun, this.#wasSeen] = [[], new Set(), false];
        if (saved?.kind === "call") this.#begun.add(saved.name);
        if (saved?.kind === "call" && saved.state === "failed") this.#failed.push({ kind: "call", name: saved.name });
        if (saved?.state === "timed_out") this.#failed.push({ kind: "signal", name: saved.name });
    }

    /** The call was open when the job was taken, and has failed since. */
    noteFailedCall(name: string): void {
        const isKnown = this.#failed.some((step) => step.kind === "call" && step.name === name);
        if (this.#begun.has(name) && !isKnown) this.#failed.push({ kind: "call", name });
    }

    noteSeen(): void {
        this.#wasSeen = true;
    }

    /** A saved step that this delivery has not reached may be a fallback too. */
    behind(error: unknown, hasUnreached: boolean): FailedStep[] {
        const named = failedStepsOf(error);
        const isNamed = ({ kind, name }: FailedStep) => named.some((one) => one.kind === kind && one.name === name);
        if (hasUnreached || !this.#failed.some(isNamed)) return named;
        return [...named, ...this.#failed.filter((step) => !isNamed(step))];
    }
}
