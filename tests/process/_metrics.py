"""Reads /metrics of brokers."""


def series(brokers, name):
    """The values of a metric by their labels as written ('topic="t"'), summed over the brokers."""
    sums = {}
    for broker in brokers:
        for line in broker.get("/metrics")[1].splitlines():
            if line.startswith((name + "{", name + " ")):
                labels, value = line.removeprefix(name).rsplit(" ", 1)
                sums[labels[1:-1]] = sums.get(labels[1:-1], 0) + float(value)
    return sums
