// A line chart over time. Its legend shows the newest values, or those under the pointer.
import { h, svg, update } from "./dom.js";
import { clock, localTime } from "./format.js";

/** A time in ms and a value; null leaves a gap. @typedef {[number, number | null]} Point */
/** @typedef {{name: string, points: Point[]}} Series */

const SIDE = 1000; // of the drawing, which CSS stretches
const COLOURS = 6;
const TOP_MIN = 2; // so that the middle of the axis is a whole number
const SPAN_MS_MIN = 60_000;
const CLOCK_MS_MAX = 12 * 3_600_000; // a longer axis has dates

/** The least round number that is not below `value`. @param {number} value @param {number[]} units */
function roundUp(value, units) {
  const unit = units.find((size) => value >= size) ?? 1;
  const power = 10 ** Math.floor(Math.log10(value / unit));
  return unit * power * ([1, 2, 4, 6, 8].find((step) => unit * power * step >= value) ?? 10);
}

export class Chart {
  /** @type {Series[]} */
  #series = [];
  #headline = "";
  /** From 0 at the left edge to 1 at the right. @type {number | null} */
  #pointer = null;
  /** The axis covers these times, even if they have no points. @type {number[]} */
  times = [];

  /**
   * @param {string} title @param {(value: number | null) => string} format
   * @param {number} gapMs points that are further apart are not joined
   * @param {[string, number][]} units those of `format`, so that the axis ends at a round value
   */
  constructor(title, format, gapMs, units = []) {
    this.title = title;
    this.format = format;
    this.gapMs = gapMs;
    this.units = units.map(([, size]) => size);
    this.element = h("figure", { class: "card chart" });
  }

  /** @param {string} headline @param {Series[]} series each with rising times */
  show(headline, series) {
    this.#headline = headline;
    this.#series = series;
    this.element.setAttribute("aria-label", this.title);
    this.#draw();
  }

  /** @param {Point[]} points @param {(time: number) => number} x @param {number} top */
  #path(points, x, top) {
    return points
      .map(([time, value], index) => {
        if (value === null) return "";
        const before = points[index - 1];
        const place = `${x(time).toFixed(1)} ${(SIDE - (SIDE * value) / top).toFixed(1)}`;
        return before && before[1] !== null && time - before[0] <= this.gapMs ? `L${place}` : `M${place}h0`;
      })
      .join("");
  }

  /** @param {Point[]} points @param {number} time */
  #valueAt(points, time) {
    const point = points.findLast(([at]) => at <= time);
    return point && time - point[0] <= this.gapMs ? point[1] : null;
  }

  /** @param {PointerEvent} event */
  #point(event) {
    const box = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
    this.#pointer = event.type === "pointerleave" ? null : (event.clientX - box.left) / box.width;
    this.#draw();
  }

  #draw() {
    const points = this.#series.flatMap((series) => series.points);
    const end = points.reduce((most, [time]) => Math.max(most, time), Math.max(0, ...this.times)) || Date.now();
    const start = points.reduce((least, [time]) => Math.min(least, time), Math.min(end - SPAN_MS_MIN, ...this.times));
    const label = end - start > CLOCK_MS_MAX ? (/** @type {number} */ ms) => localTime(ms).slice(5, 16) : clock;
    const peak = points.reduce((most, [, value]) => Math.max(most, value ?? 0), TOP_MIN);
    const top = roundUp(peak, this.units);
    const x = (/** @type {number} */ time) => (SIDE * (time - start)) / (end - start);
    const time = start + (end - start) * (this.#pointer ?? 1);
    const onpointer = (/** @type {PointerEvent} */ event) => this.#point(event);
    update(
      this.element,
      h("figcaption", {}, this.title, h("strong", {}, this.#pointer === null ? this.#headline : `at ${label(time)}`)),
      h(
        "div",
        { class: "axis y", "aria-hidden": "true" },
        [top, top / 2, 0].map((value) => h("span", {}, value ? this.format(value) : "0")),
      ),
      svg(
        "svg",
        {
          viewBox: `0 0 ${SIDE} ${SIDE}`,
          preserveAspectRatio: "none",
          "aria-hidden": "true",
          onpointermove: onpointer,
          onpointerleave: onpointer,
        },
        svg("path", { class: "grid", d: [0, SIDE / 2, SIDE].map((y) => `M0 ${y}H${SIDE}`).join("") }),
        this.#series.flatMap((series, index) => {
          const [d, kind] = [this.#path(series.points, x, top), `line colour-${index % COLOURS}`];
          const lonePoints = d.match(/M[^ML]*(?=M|$)/g)?.join("");
          return [svg("path", { class: kind, d }), svg("path", { class: `${kind} dots`, d: lonePoints })];
        }),
        this.#pointer !== null && svg("path", { class: "pointer", d: `M${x(time)} 0V${SIDE}` }),
      ),
      h(
        "div",
        { class: "axis x", "aria-hidden": "true" },
        [start, (start + end) / 2, end].map((one) => h("span", {}, label(one))),
      ),
      h(
        "ul",
        { class: "legend" },
        this.#series.map((series, index) =>
          h(
            "li",
            {},
            h("i", { class: `colour-${index % COLOURS}` }),
            series.name,
            h("b", {}, this.format(this.#valueAt(series.points, time))),
          ),
        ),
      ),
    );
  }
}
