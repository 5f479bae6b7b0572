"""The steps, waits and children of a job. Begin with `methods`, which has the calls of a handler."""
