// A flow in a NestJS application: flow_nest.mjs URL. It prints the follower's result with a broker, and with a fake.
import { NestFactory } from "@nestjs/core";
import { Client } from "kontiki";
import { getQueueToken, Handle, KontikiModule, KontikiWorkers } from "kontiki/nest";
import { FakeClient } from "kontiki/testing";

class Sums {
    square({ data }) {
        return data * data;
    }

    async sum(job) {
        return [...(await job.results()).values()].reduce((sum, one) => sum + one);
    }
}
for (const name of ["square", "sum"]) Handle("sums", name)(Sums.prototype, name, { value: Sums.prototype[name] });

for (const fake of [undefined, new FakeClient()]) {
    const root = KontikiModule.forRoot({ urls: process.argv[2] });
    if (fake)
        root.providers = root.providers.map((one) =>
            one.provide === Client ? { provide: Client, useValue: fake } : one,
        );
    const imports = [root, KontikiModule.registerQueue("sums", { rules: { batches: true, results_ms: 600_000 } })];
    const app = await NestFactory.createApplicationContext(
        { module: class App {}, imports, providers: [Sums] },
        { logger: false },
    );
    const queue = app.get(getQueueToken("sums"));
    const flow = await queue.addFlow([[1, 2, 3].map((data) => ({ name: "square", data })), { name: "sum" }]);
    await fake?.drain(app.get(KontikiWorkers).get("sums"));
    console.log(await queue.wait(flow.jobs.at(-1)));
    await app.close();
}
