// A broker lets no locked job expire, so the worker reads the ttl of its prefetched jobs.
import type { TakenMessage } from "../types.js";

/** The job's last moment, in milliseconds since 1970. The ttl counts from its timestamp or its due time. */
export function expiryOf(message: TakenMessage): number | undefined {
    const ttlMs = millisecondsIn(message, "ttl");
    if (ttlMs === undefined) return undefined;
    const delayedMs = message.timestamp_ms + (millisecondsIn(message, "x-opt-delivery-delay") ?? 0);
    return Math.max(delayedMs, millisecondsIn(message, "x-opt-delivery-time") ?? 0) + ttlMs;
}

/** Such a header has digits, or a big-endian number. */
function millisecondsIn({ headers }: TakenMessage, name: string): number | undefined {
    const header = headers.filter((one) => one.name === name).pop();
    if (!header) return undefined;
    const bytes = header.value_base64 ? Buffer.from(header.value_base64, "base64") : Buffer.from(header.value ?? "");
    const text = bytes.toString("latin1");
    if (/^\d+$/.test(text)) return Number(text);
    return bytes.length <= 8 && /[^ -~]/.test(text) ? bytes.reduce((sum, byte) => sum * 256 + byte, 0) : undefined;
}
