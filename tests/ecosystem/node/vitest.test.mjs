import scenario from "./scenario.cjs";

const realTimeout = setTimeout;
const sleep = (ms) => new Promise((resolve) => realTimeout(resolve, ms));

test("fake timers that are older than the import", async () => {
    vi.useFakeTimers();
    expect(await scenario(await import("kontiki"), sleep)).toBe(process.env.OUTCOMES);
}, 90_000);
