const realTimeout = setTimeout;
const sleep = (ms) => new Promise((resolve) => realTimeout(resolve, ms));

test("fake timers that are older than the import", async () => {
    jest.useFakeTimers();
    expect(await require("./scenario.cjs")(require("kontiki"), sleep)).toBe(process.env.OUTCOMES);
}, 90_000);
