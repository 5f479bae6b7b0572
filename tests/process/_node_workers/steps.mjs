// Steps beside each other, and their errors. Each delivery of a job must go the same way.
import { once } from "node:events";

import { assert, client, kontiki, numbers, queue, RULES, sleep, until, work } from "./rig.mjs";

/** Gives the result of one job. */
async function resultOf(handler, meanwhile) {
    await queue.ensure(RULES);
    const added = await queue.add("job");
    const { end } = work(handler);
    await meanwhile?.(added);
    return queue.wait(added).finally(end);
}

/** The loser ends after the race, and before the last delivery. */
function raceOf(failing) {
    const handler = async (job) => {
        const winner = await Promise.race([failing(job), job.waitFor("late")]).catch((error) => {
            if (error instanceof kontiki.Suspended) throw error;
            return error.name;
        });
        await job.waitFor("end");
        return winner;
    };
    return resultOf(handler, async (added) => {
        await until(async () => (await queue.get(added)).steps?.some(({ name }) => name === "end"));
        for (const name of ["late", "end"]) await queue.signal(added, name, name);
    });
}

export async function aTimeoutStaysTheWinnerOfItsRace() {
    assert.equal(await raceOf((job) => job.waitFor("never", { timeoutMs: 1 })), "WaitTimeout");
}

export async function aFailedCallStaysTheWinnerOfItsRace() {
    const children = client.queue("children");
    await children.ensure();
    assert.equal(await raceOf((job) => job.call("call", children, "job", null, { timeoutMs: 1 })), "ChildFailed");
}

export async function aStepThatHasSnoozedRunsAgain() {
    let deliveries = 0;
    const result = await resultOf(async (job) => {
        if (++deliveries > 9) return "the step does not run again";
        try {
            return await job.step("work", () => (deliveries === 1 ? Promise.reject(new kontiki.Snooze(1)) : "done"));
        } finally {
            await job.step("clean", () => {});
        }
    });
    assert.equal(result, "done");
}

export async function aSavedErrorKeepsItsSubclassOfReject() {
    class Declined extends kontiki.Reject {}
    const result = await resultOf(async (job) => {
        const error = await job.step("charge", () => Promise.reject(new Declined())).catch((error) => error);
        await job.sleep("nap", 1);
        return error instanceof Declined;
    });
    assert.equal(result, true);
}

export async function anErrorDuringTheSaveOfAnotherCostsNoFurtherTry() {
    let deliveries = 0;
    const result = await resultOf(async (job) => {
        const [isDown, late] = [++deliveries === 1, Promise.withResolvers()];
        const early = job.step("early", () => isDown && Promise.reject(new Error("down")));
        await Promise.all([early, job.step("late", () => isDown && late.promise)]).catch(async (error) => {
            const notice = job.step("notice", () => {});
            if (isDown) late.reject(new Error("down"));
            await notice;
            throw error;
        });
        return deliveries;
    });
    assert.equal(result, 2);
}

export async function aWaitWithThenMayBeAwaitedLater() {
    const result = await resultOf(async (job) => {
        const first = job.sleep("first", 1).then(() => "woken");
        await job.sleep("second", 1);
        return first;
    });
    assert.equal(result, "woken");
}

export async function functionsThatWaitMayBeAwaitedInAnyOrder() {
    const result = await resultOf(async (job) => {
        const nap = async (name) => (await job.sleep(name, 1), name);
        const [first, second] = [nap("first"), nap("second")];
        return [await second, await first];
    });
    assert.deepEqual(result, ["second", "first"]);
    // Any other unhandled rejection still ends the process.
    const reason = new Error("forgotten");
    const ended = once(process, "uncaughtException");
    void Promise.reject(reason);
    assert.deepEqual(await ended, [reason, "unhandledRejection"]);
}

export async function stepsThatFailTogetherCostOneTry() {
    let deliveries = 0;
    const result = await resultOf(async (job) => {
        const isDown = ++deliveries === 1;
        const parts = numbers(8).map((part) => job.step(`${part}`, () => isDown && Promise.reject(new Error("down"))));
        await Promise.all(parts).catch(async (error) => {
            await Promise.allSettled(parts);
            await job.step("notice", () => {});
            throw error;
        });
        return deliveries;
    });
    assert.equal(result, 2);
}

export async function aStepThatIsNeverAwaitedFailsItsTry() {
    const result = await resultOf((job) => {
        void job.step("mail", () => sleep(1).then(() => assert(job.attempt > 1)));
        return job.attempt;
    });
    assert.equal(result, 2);
}

export async function aSavedErrorHasNoSecret() {
    const headers = { Authorization: "Bearer s3cret", Accept: "text/html" };
    const config = { headers, data: '{"password":"s3cret"}', url: "/pay" };
    const result = await resultOf(async (job) => {
        const refuse = () => Promise.reject(Object.assign(new Error("refused"), { status: 401, config }));
        const error = await job.step("charge", refuse).catch((error) => error);
        await job.sleep("nap", 1);
        return [error.status, error.config];
    });
    const hidden = { headers: { ...headers, Authorization: "[hidden]" }, data: "[hidden]", url: "/pay" };
    assert.deepEqual(result, [401, hidden]);
}
