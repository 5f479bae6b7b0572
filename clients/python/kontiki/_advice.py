"""Rewords the broker's advice. It names commands and topic settings, and a program has this library's calls."""
import re

ADVICE = [(re.compile(pattern), words) for pattern, words in (
    (r"`kontiki queue create \S+ --adopt`", "ensure(adopt=True)"),
    (r"`kontiki queue alter \S+ --results 1d`", "ensure(results_ms=None)"),
    (r"because its results_ms was 0\.", r"\g<0> ensure(results_ms=None) keeps the results of later jobs."),
    (r"set (?:its|the queue's) queue\.(priorities|batches) to true", r"call ensure(\1=True)"),
    (r"set (?:its|the queue's) queue\.unique\.until to finished", 'call ensure(unique_until="finished")'),
    (r"(queue\.(priorities|batches) cannot get more partitions.*)Turn it off first", r"\1Call ensure(\2=False) first"),
    (r"raise the queue's tries", "raise its tries with ensure(tries=...)"),
    (r"give the queue unlimited tries", "call ensure(tries=None)"),
    (r"create a queue with --partitions 1", "use a queue with partitions=1"),
    (r"see `kontiki queue list`", "ensure() creates it"),
    (r"`kontiki dlq` redrives or drops its letter", "redrive_job() runs it again, and drop_job() drops its letter"),
    (r"keeps_place=false \(`kontiki produce[^)]*\)", "keeps_place=False"),
    (r"`kontiki dlq redrive --with-expired`", "redrive(with_expired=True)"),
    (r"the time of --keep or --results", "the time of keep_ms or results_ms"),
    (r"the time of --keep", "the time of keep_ms"),
)]


def in_library_terms(message: str) -> str:
    for pattern, words in ADVICE:
        message = pattern.sub(words, message)
    return message
