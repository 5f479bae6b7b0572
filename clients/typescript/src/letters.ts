// Dead letters.
import { checkText } from "./checks.js";
import type { Caller, Request } from "./transport.js";

export type Action = "redrive" | "drop";

/** The cluster's name for the rule `dead_letters`. A broker wants `dlq.` at its start. */
export function letterTopic(prefix: string, name: string): string {
    return name.replace(/^(dlq\.)?/, (start) => start + prefix);
}

/** Gives the number of the chosen letters in the topic. The choice's own `topic` is their origin. */
export async function moveLetters(
    caller: Caller,
    topic: string,
    action: Action,
    choice: { topic: string; reason?: string; ranges?: unknown },
): Promise<number> {
    if (choice.reason !== undefined) checkText("reason", choice.reason);
    const path = `/api/topics/${topic}/dead-letters/${action}`;
    for (let count = 0, body = choice; ;) {
        const request: Request = { method: "POST", path, body, isSentOnce: true };
        const done = await caller.call<{ count: number; is_complete: boolean; rest?: unknown }>(request);
        count += done.count;
        if (done.is_complete) return count;
        body = { ...choice, ranges: done.rest };
    }
}
