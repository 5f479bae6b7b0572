import { Controller, Get, HttpException, Injectable, Module, Param, Post } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { JobFailed, KontikiError, WaitTimeout, type Hook, type JobOf, type Queue } from "kontiki";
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
    async result(@Param("id") id: string) {
        try {
            return await this.queue.wait(id);
        } catch (error) {
            if (error instanceof JobFailed) throw new HttpException(`The job is ${error.outcome}.`, 422);
            if (error instanceof WaitTimeout) throw new HttpException("The job has not ended. Ask again.", 503);
            if (error instanceof KontikiError && error.status === 404) throw new HttpException("No such job.", 404);
            throw error;
        }
    }
}

const hooks: Hook[] = []; // for tracing, tenants or metrics

@Module({
    imports: [
        KontikiModule.forRoot({ urls: process.env.KONTIKI_URL ?? "http://localhost:9094", hooks }),
        KontikiModule.registerQueue("invoices", { rules: { tries: 7 }, worker: { concurrency: 10 } }),
    ],
    controllers: [Invoices],
    providers: [Renderer],
})
class AppModule {}

const app = await NestFactory.create(AppModule);
app.enableShutdownHooks();
await app.listen(process.env.PORT ?? 3000, "127.0.0.1");
