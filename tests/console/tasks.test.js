// A person's tasks in the console of an open cluster. Each part uses the topics and groups of those before it.
import { browser } from "./tasks/setup.js";

try {
  await import("./tasks/topics.js");
  await import("./tasks/consumers.js");
  await import("./tasks/lists.js");
  await import("./tasks/queues.js");
  await import("./tasks/pages.js");
  await import("./tasks/cluster.js");
} finally {
  await browser.close();
}
