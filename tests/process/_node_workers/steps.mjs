// Steps beside each other, and their errors. Each delivery of a job must go the same way.
import { assert, client, kontiki, queue, RULES, until, work } from "./rig.mjs";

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
