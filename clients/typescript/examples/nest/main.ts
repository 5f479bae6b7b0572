import { Controller, Get, Injectable, Module, Param, Post } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import type { JobOf, Queue } from "kontiki";
import { Handle, InjectQueue, KontikiModule } from "kontiki/nest";

interface Jobs {
    render: { data: { customer: string }; result: { file: string } };
}

@Injectable()
class Renderer {
    @Handle("invoices", "render", { tries: 4 })
    render(job: JobOf<Jobs, "render">) {
        return { file: `${job.data.customer}.pdf` };
    }
}

@Controller("invoices")
class Invoices {
    constructor(@InjectQueue("invoices") private readonly queue: Queue<Jobs>) {}

    @Post(":customer")
    order(@Param("customer") customer: string) {
        return this.queue.add("render", { customer });
    }

    @Get(":id")
    result(@Param("id") id: string) {
        return this.queue.wait(id);
    }
}

@Module({
    imports: [
        KontikiModule.forRoot({ urls: process.env.KONTIKI_URL ?? "http://localhost:9094" }),
        KontikiModule.registerQueue("invoices", {
            rules: { tries: 5, results_ms: 3_600_000 },
            worker: { concurrency: 10 },
        }),
    ],
    controllers: [Invoices],
    providers: [Renderer],
})
class AppModule {}

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
await app.listen(process.env.PORT ?? 3000, "127.0.0.1");
