// The short form of tasks.test.js: a person's tasks with topics and queues.
import { browser } from "./tasks/setup.js";

try {
  await import("./tasks/topics.js");
  await import("./tasks/queues.js");
} finally {
  await browser.close();
}
