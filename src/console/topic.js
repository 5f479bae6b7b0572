// The frame of one topic: its name and its tabs.
import { replace } from "./dom.js";
import { groupList } from "./groups.js";
import { messagesTab } from "./messages.js";
import { routes } from "./page.js";
import { partitionsTab } from "./partitions.js";
import { settingsTab } from "./settings.js";
import { heading, tabs } from "./widgets.js";

const TABS = [
  { path: "messages", title: "Messages", content: messagesTab },
  { path: "consumers", title: "Consumers", content: groupList },
  { path: "partitions", title: "Partitions", content: partitionsTab },
  { path: "settings", title: "Settings", content: settingsTab },
];

/** @param {import("./page.js").Page} page */
export function show(page) {
  const [, topic, path] = page.path;
  const tab = TABS.find((one) => one.path === path) ?? TABS[0];
  replace(
    page.root,
    heading(topic, ["#/topics", "Topics"]),
    tabs(
      "Views of the topic",
      TABS.map((one) => [routes.topic(topic, one.path), one.title]),
      routes.topic(topic, tab.path),
    ),
    tab.content(page, topic),
  );
}
