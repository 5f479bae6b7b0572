// The page with the settings that a client needs for this cluster.
import { get } from "./api.js";
import { LANGUAGES, isPlainAddress } from "./client-settings.js";
import { h, replace } from "./dom.js";
import { copyButton, heading, muted, notice, section, tabs } from "./widgets.js";

/** @import {Cluster} from "#api" */

/** @param {Cluster["clients"]} clients */
const kafkaHints = ({ login, tls }) => [
  login && "Put the name and the password of a user into KAFKA_USER and KAFKA_PASSWORD. ",
  tls && "ca.pem holds the authority that signed the brokers' certificates. ",
  h("a", { href: "api/openapi.json" }, "The OpenAPI file"),
  " describes the HTTP API.",
];

/** @param {Cluster["clients"]} clients */
const sqsHints = ({ login }) => [
  "The endpoint is the --http port of any broker, and any region works. ",
  "Older SDKs ignore AWS_ENDPOINT_URL_SQS and would call Amazon, so also give the endpoint in your code. ",
  login ? [h("code", {}, "kontiki user key add USER"), " shows KEY_ID and KEY_SECRET."] : "This cluster takes any key.",
];

/** @param {Cluster["clients"]} clients */
const libraryHints = (clients) => [
  h("code", {}, "make libraries"),
  " in Kontiki's source folder builds the packages for pip and npm. ",
  "List the HTTP address of each broker, unless this one is that of a load balancer. ",
  ...kafkaHints(clients),
];

/** @param {Cluster} cluster @param {typeof LANGUAGES[number]} language */
function settings({ brokers, clients }, language) {
  const isLibrary = language.path.endsWith("-jobs");
  const hints = isLibrary ? libraryHints : language.path === "sqs" ? sqsHints : kafkaHints;
  /** @param {string} title @param {string[]} addresses */
  const network = (title, addresses) => {
    const target = { ...clients, addresses: addresses.filter(isPlainAddress), url: new URL(".", location.href).href };
    const text = language
      .lines(target)
      .filter((line) => line !== false)
      .join("\n");
    return (
      addresses.length > 0 &&
      section(
        title,
        copyButton(`${text}\n`),
        target.addresses.length < addresses.length &&
          notice("warn", "An address has unusual characters and is left out. Check --advertised on the brokers."),
        h("pre", { class: "unwrapped", tabindex: 0 }, text),
      )
    );
  };
  return [
    network(
      `With ${language.client}`,
      brokers.map(({ address }) => address),
    ),
    !isLibrary &&
      !["http", "sqs"].includes(language.path) &&
      network(
        "From the external network",
        brokers.flatMap(({ external_address }) => external_address ?? []),
      ),
    h("p", {}, muted(...hints(clients))),
  ];
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const language = LANGUAGES.find(({ path }) => path === page.path[1]) ?? LANGUAGES[0];
  const body = h("div", { class: "page" });
  replace(
    page.root,
    heading("Connect", null),
    tabs(
      "Languages",
      LANGUAGES.map(({ path, title }) => [`#/connect/${path}`, title]),
      `#/connect/${language.path}`,
    ),
    body,
  );
  get("api/cluster", {}, page.signal).then((cluster) => replace(body, settings(cluster, language)));
}
