// A pipeline in a NestJS application: step_nest.mjs URL. It prints the parent's result with a broker, and with a fake.
import { NestFactory } from "@nestjs/core";
import { Client } from "kontiki";
import { getQueueToken, Handle, InjectQueue, KontikiModule, KontikiWorkers } from "kontiki/nest";
import { FakeClient } from "kontiki/testing";

class Sums {
    constructor(squares) {
        this.squares = squares;
    }

    square({ data }) {
        return data * data;
    }

    async sum(job) {
        const numbers = await job.waitFor("numbers");
        const children = numbers.map((number) => this.squares.child("square", number));
        return (await job.callMany("squares", children)).reduce((sum, one) => sum + one);
    }
}
InjectQueue("squares")(Sums, undefined, 0);
for (const name of ["square", "sum"]) Handle(`${name}s`, name)(Sums.prototype, name, { value: Sums.prototype[name] });

for (const fake of [undefined, new FakeClient()]) {
    const root = KontikiModule.forRoot({ urls: process.argv[2] });
    const faked = (one) => (one.provide === Client ? { provide: Client, useValue: fake } : one);
    if (fake) root.providers = root.providers.map(faked);
    const imports = [root, KontikiModule.registerQueue("sums"), KontikiModule.registerQueue("squares")];
    const app = await NestFactory.createApplicationContext(
        { module: class App {}, imports, providers: [Sums] },
        { logger: false },
    );
    const [queue, workers] = [app.get(getQueueToken("sums")), app.get(KontikiWorkers)];
    const added = await queue.add("sum");
    await queue.signal(added, "numbers", [1, 2, 3]);
    await fake?.drain(workers.get("sums"), workers.get("squares"));
    console.log(await queue.wait(added));
    await app.close();
}
