// The waits that a handler asks for. library_asked.py expects the same of Python.
import { assert, kontiki, queue, RULES, until, work } from "./rig.mjs";

const HOUR_MS = 3_600_000;

async function outcomeOf(error) {
    await queue.ensure(RULES);
    const errors = [];
    const onError = (one) => one instanceof kontiki.KontikiError && errors.push(one.message);
    const worker = work(() => Promise.reject(error), { onError });
    const { id } = await queue.add("job");
    await until(async () => (await queue.get(id)).due_ms !== null);
    await worker.end();
    return [Math.round(((await queue.get(id)).due_ms - Date.now()) / HOUR_MS), errors.join()];
}

export async function aWaitOfDaysIsObeyed() {
    assert.deepEqual(await outcomeOf(new kontiki.Retry(72 * HOUR_MS)), [72, ""]);
    assert.deepEqual(await outcomeOf(new kontiki.Snooze(720 * HOUR_MS)), [720, ""]);
}

export async function anEndlessWaitIsRefused() {
    assert.throws(() => new kontiki.Snooze(Infinity), /at most 11574 days/);
}
