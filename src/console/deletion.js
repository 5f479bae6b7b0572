// The dialog that deletes a queue, a topic or a group, after the broker has told what goes with it.
import { send, withQuery } from "./api.js";
import { h } from "./dom.js";
import { askAbout, checkbox, field, input } from "./forms.js";
import { named, notice } from "./widgets.js";

/** @import {Deletion} from "#api" */

const FORCE_ADVICE = / ?To delete (them too|it anyway), add --force.*/;

/** @param {string} kind */
export const nameField = (kind) => field(`Type the name of the ${kind}`, input("typed", { required: true }));

/** @param {string} typed @param {string} name */
export function checkName(typed, name) {
  if (typed !== name) throw new Error(`The name differs. Type ${name} to go on.`);
}

/**
 * @param {"queue" | "topic" | "group"} kind @param {string} name
 * @param {(preview: Deletion) => import("./dom.js").Child[]} effect
 */
export function askToDelete(kind, name, effect) {
  const isGroup = kind === "group";
  const box = isGroup ? "Also give up unfinished events" : "Also delete unfinished jobs and dead letters";
  /** @param {import("./api.js").Query} query @returns {Promise<Deletion>} */
  const remove = (query) =>
    send(
      "DELETE",
      isGroup
        ? withQuery("api/group", { name, ...query })
        : withQuery(`api/${kind}s/${encodeURIComponent(name)}`, query),
    );
  return askAbout(
    () => remove({ dry_run: true }),
    (preview) => ({
      title: ["Delete ", named(name)],
      fields: [
        ...effect(preview),
        preview.warning && notice("warn", preview.warning),
        preview.needs_force && notice("warn", h("strong", {}, preview.needs_force.replace(FORCE_ADVICE, ""))),
        !isGroup && nameField(kind),
        preview.needs_force && checkbox("force", box),
      ],
      action: "Delete",
      destroys: true,
      change: async ({ typed, force }) => {
        if (!isGroup) checkName(typed, name);
        await remove({ force: force && true }).catch((error) => {
          const advice = preview.needs_force ? ` To go on, tick "${box}".` : " Close this dialog, and begin again.";
          error.message = error.message.replace(FORCE_ADVICE, advice);
          throw error;
        });
        return `The ${kind} ${name} is deleted.`;
      },
      done: () => location.assign(isGroup ? "#/consumers" : `#/${kind}s`),
    }),
  );
}
