// One queue with a slow job, a job that times out, and quick ones. `sleep` must use real timers.
module.exports = async function scenario({ Client, Worker }, sleep) {
    const client = new Client(process.env.BROKER_URL);
    const queue = client.queue(`jobs-${Math.random()}`);
    await queue.ensure({ tries: 2 });
    const worker = new Worker(client, [queue.name]);
    worker.handle("quick", () => {});
    worker.handle("slow", () => sleep(300), { timeoutMs: 2000, tries: 1 });
    worker.handle("late", () => sleep(2500), { timeoutMs: 200, tries: 1 });
    const added = await queue.addMany(["late", "slow", "quick", "quick"].map((name) => ({ name })));
    await sleep(3000); // a thread whose clock starts at 0 is now behind by more than the late job takes
    const outcomes = Promise.all(added.map((job) => queue.wait(job).catch((error) => error.reason ?? error)));
    await Promise.all([worker.run(), outcomes.finally(() => worker.stop())]);
    return (await outcomes).map((reason) => reason ?? "accepted").join();
};
