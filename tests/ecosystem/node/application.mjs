import { setTimeout as sleep } from "node:timers/promises";

import { Client, Worker } from "kontiki";

import scenario from "./scenario.cjs";

void scenario({ Client, Worker }, sleep).then(console.log);
