// A keep-alive socket that speaks HTTP and SQS. It costs less than a real client, so that the broker's cost shows.
import { connect } from "node:net";
import { host, options, port } from "./job_meter.js";

/** One connection with one request at a time. */
export class Connection {
  socket = connect({ host, port: Number(port), noDelay: true });
  text = "";
  /** @type {(body: string) => void} */
  answer = () => {};

  constructor() {
    this.socket.on("data", (bytes) => this.received(bytes.toString("latin1")));
    this.socket.on("end", () => this.fail("the broker has closed a connection"));
  }

  /** @param {string} why */
  fail(why) {
    throw new Error(`${options.kind}: ${why}`);
  }

  /** @param {string} piece */
  received(piece) {
    const isLast = piece.endsWith("0\r\n\r\n");
    this.text += piece;
    const start = this.text.indexOf("\r\n\r\n") + 4;
    if (start < 4) return;
    const length = /Content-Length: (\d+)/.exec(this.text.slice(0, start));
    if (length ? this.text.length < start + Number(length[1]) : !isLast) return;
    if (!this.text.startsWith("HTTP/1.1 200")) this.fail(this.text.slice(0, 1000));
    const body = this.text.slice(start);
    this.text = "";
    // JSON has no line end of this kind, so every second part is the size of a chunk.
    const unchunked = (/** @type {string} */ _, /** @type {number} */ place) => place % 2 === 1;
    this.answer(length ? body : body.split("\r\n").filter(unchunked).join(""));
  }

  /**
   * @param {string} path
   * @param {object | string} [body] a string is JSON already
   * @param {string} [fields]
   * @returns {Promise<any>}
   */
  post(path, body = "", fields = "") {
    return this.ask("POST", path, body, fields);
  }

  /**
   * @param {string} method
   * @param {string} path
   * @param {object | string} [body]
   * @param {string} [fields]
   * @returns {Promise<any>}
   */
  ask(method, path, body = "", fields = "") {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const head = `${method} ${path} HTTP/1.1\r\nHost: localhost\r\n${fields}Content-Length: ${text.length}\r\n\r\n`;
    this.socket.write(head + text, "latin1");
    return new Promise((resolve) => (this.answer = (answer) => resolve(JSON.parse(answer))));
  }

  /**
   * @param {string} action
   * @param {object} fields
   */
  sqs(action, fields) {
    return this.sqsWithoutQueue(action, { QueueUrl: `http://localhost/000000000000/${options.queue}`, ...fields });
  }

  /**
   * @param {string} action
   * @param {object} fields
   */
  sqsWithoutQueue(action, fields) {
    const head = `Content-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.${action}\r\n`;
    return this.post("/", fields, head);
  }
}
