const SPARE_BYTES_MIN = 1 << 16;
const SPARE_BYTES_MAX = 8 << 20;

/** The memory of this thread's last large body. New memory for each would make V8 collect its whole heap often. */
let spare: WeakRef<Buffer> | undefined;

/** Collects the bytes of one answer. */
export class Body {
    #memory?: Buffer;
    #length = 0;

    add(part: Buffer): void {
        const length = this.#length + part.length;
        if (length > (this.#memory?.length ?? 0)) {
            const larger = memoryFor(length, this.#length > 0);
            this.#memory?.copy(larger, 0, 0, this.#length);
            this.#memory = larger;
        }
        this.#memory?.set(part, this.#length);
        this.#length = length;
    }

    /** The body is empty afterwards. */
    takeText(): string {
        const memory = this.#memory;
        if (!memory) return "";
        const text = memory.toString("utf8", 0, this.#length);
        if (memory.length >= SPARE_BYTES_MIN && memory.length <= SPARE_BYTES_MAX) spare = new WeakRef(memory);
        [this.#memory, this.#length] = [undefined, 0];
        return text;
    }
}

function memoryFor(bytes: number, isGrowing: boolean): Buffer {
    const kept = spare?.deref();
    if (!kept || kept.length < bytes) return Buffer.allocUnsafe(isGrowing ? 2 * bytes : bytes);
    spare = undefined;
    return kept;
}
