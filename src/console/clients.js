// The clients that are connected to the brokers, with their rates and quotas.
import { get } from "./api.js";
import { h, replace } from "./dom.js";
import { UNKNOWN, bytes, count, rounded } from "./format.js";
import { pagedList } from "./list.js";
import { badge, heading, muted, named, notice, table } from "./widgets.js";

/** @import {Clients, ConnectedClient} from "#api" */

/** @param {number} rate @param {number | null} quota */
const rateAndQuota = (rate, quota) => [
  `${bytes(rate)}/s`,
  quota !== null && h("div", { class: "wide" }, muted(`of ${bytes(quota)}/s`)),
];

/** @param {ConnectedClient} client */
function throttling({ is_throttled, throttled_ms }) {
  if (is_throttled) return badge("warn", "now");
  return throttled_ms > 0 ? badge("plain", "earlier") : muted("no");
}

/** @type {import("./widgets.js").Column<ConnectedClient>[]} */
const COLUMNS = [
  { title: "Client id", sort: "client_id", kind: "grow", cell: ({ client_id }) => named(client_id || UNKNOWN) },
  { title: "User", sort: "user", kind: "wide", cell: ({ user }) => named(user ?? UNKNOWN) },
  { title: "Host", sort: "host", kind: "wide", cell: ({ host }) => h("code", {}, host) },
  {
    title: "Software",
    sort: "software",
    kind: "wide",
    cell: ({ software, version }) => [named(software ?? UNKNOWN), version !== null && h("div", {}, muted(version))],
  },
  { title: "Broker", sort: "broker", kind: "number wide", cell: ({ broker }) => String(broker) },
  { title: "Connections", sort: "connections", kind: "number wide", cell: ({ connections }) => count(connections) },
  {
    title: "Requests",
    sort: "requests_per_second",
    kind: "number wide",
    cell: ({ requests_per_second, request_percentage }) => [
      `${rounded(requests_per_second)}/s`,
      request_percentage !== null && h("div", {}, muted(`quota: ${rounded(request_percentage)} % CPU`)),
    ],
  },
  {
    title: "In",
    sort: "bytes_in_per_second",
    kind: "number",
    cell: (client) => rateAndQuota(client.bytes_in_per_second, client.producer_byte_rate),
  },
  {
    title: "Out",
    sort: "bytes_out_per_second",
    kind: "number",
    cell: (client) => rateAndQuota(client.bytes_out_per_second, client.consumer_byte_rate),
  },
  { title: "Throttled", cell: throttling },
];

/** @param {import("./page.js").Page} page */
export function show(page) {
  const list = pagedList(page, "Filter clients", async (slice, signal, order) => {
    /** @type {Clients} */
    const { total, clients, left_out, silent_brokers } = await get("api/clients", { ...slice }, signal);
    return {
      total,
      content: [
        silent_brokers.length > 0 &&
          notice("warn", `The list lacks the clients of broker ${silent_brokers.join(", ")}, which did not answer.`),
        left_out > 0 && notice("warn", `The list leaves out the ${count(left_out)} quietest clients.`),
        table(clients, COLUMNS, "No client has this text in its id, user, host or software.", order),
        muted("Rates are those of the last 5 to 10 seconds. Quotas apply on each broker; kontiki quota sets them."),
      ],
    };
  });
  replace(page.root, heading("Clients", null), list.element);
}
