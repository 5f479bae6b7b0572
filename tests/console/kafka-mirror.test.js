// A person moves a topic from Apache Kafka, whose address is in SOURCE. tests/kafka/console_mirror.py runs this.
import { after, test } from "node:test";
import { brokers, inTab, launch } from "./_browser.js";

const browser = await launch();
after(() => browser.close());

await test("a mirror of Kafka is created, watched, promoted and deleted", () =>
  inTab(browser, brokers[0].url, async (tab) => {
    await tab.go("mirrors");
    await tab.press("Create mirror");
    await tab.confirm("Create", { Name: "old", "Brokers of the source": process.env.SOURCE ?? "" });
    await tab.follow("old");
    await tab.polls(tab.page.getByRole("row", { name: "orders" }).getByText("copying"));
    await tab.polls(tab.figure("Lag", "0"));
    await tab.picture("kafka-mirror");
    await tab.follow("orders");
    await tab.sees("order-29");
    await tab.page.goBack();
    await tab.press("Promote");
    await tab.press("Preview");
    await tab.confirm("Promote");
    await tab.polls(tab.figure("State", "promoted"));
    await tab.sees("by partition: 0:10 1:10 2:10");
    await tab.press("Delete");
    await tab.confirm("Delete");
    await tab.sees("There are no mirrors");
  }));
