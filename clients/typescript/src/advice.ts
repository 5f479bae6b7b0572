// Rewords the broker's advice. It names commands and topic settings, and a program has this library's calls.

const ADVICE: [pattern: RegExp, words: string][] = [
    [/`kontiki queue create \S+ --adopt`/, "ensure({ adopt: true })"],
    [/`kontiki queue alter \S+ --results 1d`/, "ensure({ resultsMs: null })"],
    [/because its results_ms was 0\./, "$& ensure({ resultsMs: null }) keeps the results of later jobs."],
    [/set (?:its|the queue's) queue\.(priorities|batches) to true/, "call ensure({ $1: true })"],
    [/set (?:its|the queue's) queue\.unique\.until to finished/, 'call ensure({ uniqueUntil: "finished" })'],
    [
        /(queue\.(priorities|batches) cannot get more partitions.*)Turn it off first/,
        "$1Call ensure({ $2: false }) first",
    ],
    [/allow it with may_be_empty/, "allow it with mayBeEmpty"],
    [/raise the queue's tries/, "raise its tries with ensure({ tries })"],
    [/give the queue unlimited tries/, "call ensure({ tries: null })"],
    [/create a queue with --partitions 1/, "use a queue with partitions: 1"],
    [/see `kontiki queue list`/, "ensure() creates it"],
    [/`kontiki dlq` redrives or drops its letter/, "redriveJob() runs it again, and dropJob() drops its letter"],
    [/keeps_place=false \(`kontiki produce[^)]*\)/, "keepsPlace: false"],
    [/`kontiki dlq redrive --with-expired`/, "redrive({ withExpired: true })"],
    [/the time of --keep or --results/, "the time of keepMs or resultsMs"],
    [/the time of --keep/, "the time of keepMs"],
];

export function inLibraryTerms(message: string): string {
    return ADVICE.reduce((text, [pattern, words]) => text.replace(pattern, words), message);
}
