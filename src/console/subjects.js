// The subjects of the schema registry, each with its latest version.
import { get } from "./api.js";
import { h, replace } from "./dom.js";
import { pagedList } from "./list.js";
import { routes } from "./page.js";
import { heading, link, table } from "./widgets.js";

/**
 * A version of a subject, as Confluent's API has it.
 * @typedef {object} Version
 * @property {string} subject
 * @property {number} version
 * @property {number} id
 * @property {string} schema
 * @property {"AVRO" | "PROTOBUF" | "JSON"} [schemaType]
 * @property {{name: string, subject: string, version: number}[]} [references]
 */

/** @param {Version} version */
export function formatOf({ schemaType = "AVRO" }) {
  return { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" }[schemaType];
}

/** @param {import("./page.js").Page} page */
export function show(page) {
  const list = pagedList(page, "Start of a subject's name", async ({ filter, skip, limit }, signal) => {
    /** @type {[string[], Version[]]} */
    const [names, latest] = await Promise.all([
      get("subjects", { subjectPrefix: filter }, signal),
      get("schemas", { subjectPrefix: filter, latestOnly: true, offset: skip, limit }, signal),
    ]);
    const content = table(
      latest,
      [
        { title: "Subject", kind: "grow", cell: ({ subject }) => link(routes.subject(subject), subject) },
        { title: "Format", cell: formatOf },
        { title: "Latest version", kind: "number", cell: ({ version }) => version },
        { title: "Id", kind: "number wide", cell: ({ id }) => id },
      ],
      filter
        ? "No subject begins with this text."
        : [
            "There are no subjects yet. A serializer registers its schema with this setting:",
            h("br"),
            h("code", {}, `schema.registry.url=${new URL(".", location.href).href.slice(0, -1)}`),
          ],
    );
    return { total: names.length, content };
  });
  replace(page.root, heading("Schemas", null), list.element);
}
