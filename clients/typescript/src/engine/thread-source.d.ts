/** thread.ts with all that it imports, as one script. build.mjs writes it. Bundlers keep a string as it is. */
export declare const THREAD_SOURCE: string;
