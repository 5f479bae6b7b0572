// Requests to the broker that served the page. openapi.json describes them, and gives the types of "#api".

/** @import {Message, Rights, Session} from "#api" */
/** @typedef {Record<string, string | number | boolean | null | undefined>} Query */

const ANSWER_MS_MAX = 40_000;
// A partition knows a token for so long.
const REPEAT_MS = 120_000;
const LINE_CHARACTERS_MAX = 32 << 20;

/** The broker's last answer about this browser. @type {Session} */
export const session = {
  user: null,
  name: null,
  groups: [],
  provider: null,
  needs_login: false,
  token: null,
  read_only: false,
  broker: 0,
  version: "",
};

/** The changes that the rules allow this user on the open page. Null: all. @type {{may: Rights["may"] | null}} */
export const rights = { may: null };

/** A request that has failed. The status is 0 if there was no answer. */
export class ApiError extends Error {
  /** @param {number} status @param {string} message @param {unknown} [cause] */
  constructor(status, message, cause) {
    super(message, { cause });
    this.status = status;
  }
}

/** An ended login brings up the form, whichever request has met it. @param {number} status @param {string} message */
function refusal(status, message) {
  if (status === 401) dispatchEvent(new Event("session-lost"));
  return new ApiError(status, message);
}

/** Leaves out what is empty. @param {string} path @param {Query} query */
export function withQuery(path, query = {}) {
  const pairs = Object.entries(query).flatMap(([name, value]) =>
    value === null || value === undefined || value === "" ? [] : [`${name}=${encodeURIComponent(value)}`],
  );
  return pairs.length > 0 ? `${path}?${pairs.join("&")}` : path;
}

/** @param {string} topic @param {string} rest */
export function topicPath(topic, rest = "") {
  return `api/topics/${encodeURIComponent(topic)}${rest}`;
}

/** @param {string} queue @param {string} rest */
export function queuePath(queue, rest = "") {
  return `api/queues/${encodeURIComponent(queue)}${rest}`;
}

/** @param {string} method @param {string} url @param {object | undefined} body @param {AbortSignal} signal */
async function request(method, url, body, signal) {
  const headers = new Headers({ "X-Kontiki-Token": session.token ?? "" });
  if (method !== "GET") headers.set("Content-Type", "application/json");
  const answer = await fetch(url, { method, headers, body: body && JSON.stringify(body), signal }).catch((error) => {
    if (error.name === "AbortError") throw error;
    throw new ApiError(
      0,
      "The broker does not answer. Check that it runs, or open the console of another broker.",
      error,
    );
  });
  if (answer.ok) return answer;
  const isOurs = answer.headers.get("Content-Type")?.includes("json"); // a proxy in between answers with HTML
  throw refusal(
    answer.status,
    (isOurs && (await answer.json()).message) || `The request failed with status ${answer.status}.`,
  );
}

/** @param {string} path @param {Query} [query] @param {AbortSignal} [signal] @returns {Promise<any>} */
export async function get(path, query, signal) {
  const either = AbortSignal.any([AbortSignal.timeout(ANSWER_MS_MAX), ...(signal ? [signal] : [])]);
  return (await request("GET", withQuery(path, query), undefined, either)).json();
}

/**
 * For a part of a page that may be missing: the broker's refusal is a result. A lost login or connection still throws.
 * @template T @param {Promise<T>} answer @returns {Promise<T | ApiError>}
 */
export function refusable(answer) {
  return answer.catch((error) => {
    if (error instanceof ApiError && error.status !== 0 && error.status !== 401) return error;
    throw error;
  });
}

/**
 * The changes that this user may make. Without an answer the page shows all buttons, whose requests report the failure.
 * @param {{topic?: string, group?: string | null}} about @param {AbortSignal} signal
 * @returns {Promise<typeof rights.may>}
 */
export async function rightsOn(about, signal) {
  if (session.read_only) return [];
  if (session.user === null && !about.topic) return null; // a mirror's copy is read-only also without users
  return get("api/rights", about, signal).then(
    ({ may }) => may,
    () => null,
  );
}

/**
 * @param {"POST" | "PUT" | "PATCH" | "DELETE"} method
 * @param {string} url
 * @param {object} [body]
 * @returns {Promise<any>}
 */
export async function send(method, url, body) {
  session.token = (await get("api/session")).token; // a broker that has restarted has another one
  return (await request(method, url, body, AbortSignal.timeout(ANSWER_MS_MAX))).json();
}

/** The marks of requests that have failed, and may have had their effect. @type {Map<string, any>} */
const doubts = new Map();

/**
 * Makes a request that adds something. If it fails, its repeat gets the same mark, which the broker recognises.
 * @template Mark, Answer
 * @param {unknown[]} what tells a repeat @param {() => Mark | Promise<Mark>} newMark
 * @param {(mark: Mark) => Promise<Answer>} add
 */
export async function once(what, newMark, add) {
  const key = JSON.stringify(what);
  if (!doubts.has(key)) {
    const mark = await newMark();
    doubts.set(key, mark);
    setTimeout(() => doubts.get(key) === mark && doubts.delete(key), REPEAT_MS);
  }
  const answer = await add(doubts.get(key)).catch((error) => {
    if (error.status === 0 || error.status >= 500) {
      error.message += " The request may have arrived. A repeat from this page within two minutes adds nothing twice.";
    }
    throw error;
  });
  doubts.delete(key);
  return answer;
}

/** @param {string} topic @param {object} message @param {Query} [query] @returns {Promise<import("#api").Place>} */
export function produce(topic, message, query) {
  return once(
    [topic, message, query],
    () => crypto.getRandomValues(new Uint32Array(4)).join("-"),
    (token) => send("POST", withQuery(topicPath(topic, "/messages"), { ...query, token }), message),
  );
}

/**
 * Gives `receive` the new messages of a topic, until `signal` or an error ends it. The first call has no messages and
 * means that the broker has accepted the request.
 * @param {string} topic @param {string} partition @param {AbortSignal} signal @param {(messages: Message[]) => void}
 *   receive
 * @returns {Promise<never>}
 */
export async function follow(topic, partition, signal, receive) {
  const url = withQuery(`topics/${encodeURIComponent(topic)}/messages`, {
    from: "end",
    follow: true,
    decode: true,
    partition,
  });
  const reader = (await request("GET", url, undefined, signal)).body?.pipeThrough(new TextDecoderStream()).getReader();
  receive([]);
  let rest = "";
  for (;;) {
    const chunk = await reader?.read();
    if (!chunk || chunk.done) throw new ApiError(0, "The broker has closed the stream. Follow again to go on.");
    const lines = chunk.value.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    if (rest.length > LINE_CHARACTERS_MAX) {
      throw new ApiError(0, "A message is too large to follow. Search for it instead.");
    }
    const parsed = lines.filter((line) => line.trim() !== "").map((line) => JSON.parse(line));
    const failure = parsed.find((one) => "error_code" in one);
    receive(parsed.filter((one) => one !== failure));
    if (failure) throw refusal(Math.floor(failure.error_code / 100), failure.message);
  }
}
