"""The rule of src/coro/task.h, for tidy.py: GCC 12 destroys some temporaries of a co_await expression twice.

Clang's builds cannot show that fault. An aggregate that is made with round brackets is not seen.
The functions take C++ without its comments and strings.
"""
import re
from typing import Iterator

AWAIT = re.compile(r"\bco_await\b")
CONDITIONAL = re.compile(r"\?|&&|\|\|")
OPENING, CLOSING = "([{", ")]}"


def operand_at(code: str, begin: int) -> str:
    """The text from `begin` to the end of the expression: its semicolon, a comma, or the bracket that encloses it."""
    depth = 0
    for at in range(begin, len(code)):
        depth += (code[at] in OPENING) - (code[at] in CLOSING)
        if depth < 0 or (depth == 0 and code[at] in ";,"):
            return code[begin:at]
    return code[begin:]


def outer_text_before(code: str, end: int) -> str:
    """The statement up to `end`, without the brackets that are closed there."""
    text, depth = "", 0
    for at in range(end - 1, -1, -1):
        ends_block = code[at] == "}" and not re.match(r"\s*[:,?&|=!<>.)]", code[at + 1:at + 80])
        if depth == 0 and (code[at] in ";{" or ends_block):
            break
        if code[at] in CLOSING:
            depth += 1
        elif code[at] in OPENING:
            depth = max(depth - 1, 0)
        elif depth == 0:
            text = code[at] + text
    return text


def outer_text_after(code: str, begin: int) -> str:
    """The same forwards. It ends with the head of an `if`, a `while` or a `for`."""
    text, depth = "", 0
    for at in range(begin, len(code)):
        if depth == 0 and (code[at] in ";{}" or re.match(r"\)\s+[A-Za-z_(*+]", code[at:at + 80])):
            break
        if code[at] in OPENING:
            depth += 1
        elif code[at] in CLOSING:
            depth = max(depth - 1, 0)
        elif depth == 0:
            text += code[at]
    return text


def check(path: str, code: str) -> Iterator[str]:
    for found in AWAIT.finditer(code):
        if code.endswith("operator ", 0, found.start()):
            continue
        place = f"{path}:{code.count(chr(10), 0, found.start()) + 1}: co_await"
        if "{" in operand_at(code, found.end()):
            yield f"{place}: GCC 12 may destroy a lambda or an aggregate in this expression twice; give it a name first"
        before = outer_text_before(code, found.start())
        before = re.sub(r"&&\s*\w*\s*[=:]", "", before)  # declares a reference
        if CONDITIONAL.search(before) or CONDITIONAL.search(outer_text_after(code, found.end())):
            yield f"{place}: GCC 12 miscompiles it in ?:, && and ||; await in a statement of its own"
