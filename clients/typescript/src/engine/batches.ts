/** The broker's bound for the jobs of one request. */
export const BATCH_MAX = 1000;
/** Of the texts in a request with several jobs. With their escapes, they pass a proxy's usual bound of 1 MiB. */
const CHARACTERS_MAX = 150_000;

export type Batch<Item> = [Item, ...Item[]];

/** Divides the items into batches whose items have the same key, and fit into one request. */
export function batchesBy<Item>(
    items: Iterable<Item>,
    keyOf: (item: Item) => string,
    charactersOf: (item: Item) => number,
): Batch<Item>[] {
    const batches: Batch<Item>[] = [];
    const newest = new Map<string, { batch: Batch<Item>; characters: number }>();
    for (const item of items) {
        const key = keyOf(item);
        const characters = charactersOf(item);
        const open = newest.get(key);
        if (open && open.batch.length < BATCH_MAX && open.characters + characters <= CHARACTERS_MAX) {
            open.batch.push(item);
            open.characters += characters;
        } else {
            const batch: Batch<Item> = [item];
            batches.push(batch);
            newest.set(key, { batch, characters });
        }
    }
    return batches;
}
