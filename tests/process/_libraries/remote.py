"""The Python library in a child process of `python3`, for tests that need Debian's Python for its other clients.

Plain data is copied between the two processes. Any other object stays where it is, and the other side gets a Remote
for it. So a handler of the test runs in the test, while the library's worker calls it.
"""
import functools
import io
import pickle
import subprocess
import sys
import threading
from multiprocessing.connection import Client, Listener

PLAIN = {type(None), bool, int, float, str, bytes, list, tuple, dict, set}
OPERATIONS = {"get": getattr, "set": setattr, "list": list, "isinstance": isinstance,
              "call": lambda function, arguments, options: function(*arguments, **options)}
lent = {}  # by their ids, until the process ends
connections = threading.local()
starting = threading.Lock()


class Raised(Exception):
    """An exception of the other process. `raise Raised(remote)` raises that process's exception there."""

    def __init__(self, error, text=""):
        super().__init__(text)
        self.error = error

    def is_a(self, kind):
        return ask("isinstance", self.error, kind)


class Remote:
    def __init__(self, address, number):
        vars(self)["_place"] = address, number

    def __getattr__(self, name):
        if name.startswith("_"):  # `inspect` looks for marks of functions
            raise AttributeError(name)
        return ask("get", self, name)

    def __setattr__(self, name, value):
        ask("set", self, name, value)

    def __call__(self, *arguments, **options):
        return ask("call", self, arguments, options)

    def __iter__(self):
        return iter(ask("list", self))

    def __str__(self):
        return ask("get", self, "__str__")()

    def __repr__(self):
        return ask("get", self, "__repr__")()

    def __enter__(self):
        return ask("get", self, "__enter__")()

    def __exit__(self, *_):
        ask("get", self, "__exit__")(None, None, None)


class Packer(pickle.Pickler):
    def persistent_id(self, value):
        if type(value) in PLAIN:
            return None
        if isinstance(value, Remote):
            return value._place
        lent[id(value)] = value
        return own_address(), id(value)


class Unpacker(pickle.Unpickler):
    def persistent_load(self, place):
        return lent[place[1]] if place[0] == own_address() else Remote(*place)


def send(connection, value):
    Packer(packed := io.BytesIO(), protocol=4).dump(value)
    connection.send_bytes(packed.getvalue())


def receive(connection):
    return Unpacker(io.BytesIO(connection.recv_bytes())).load()


def ask(operation, remote, *arguments):
    """Each thread has its own connection, so a call that blocks holds up no other."""
    if not hasattr(connections, "own"):
        connections.own = Client(remote._place[0])
    send(connections.own, (operation, remote, *arguments))
    value, error, text = receive(connections.own)
    if error is not None:
        raise Raised(error, text) if isinstance(error, Remote) else error
    return value


def serve(connection):
    with connection:
        while True:
            try:
                operation, *arguments = receive(connection)
            except (EOFError, ConnectionError):  # the other side's thread has ended
                return
            try:
                answer = OPERATIONS[operation](*arguments), None, ""
            except BaseException as error:
                answer = None, error.error if isinstance(error, Raised) else error, str(error)
            send(connection, answer)


@functools.cache
def own_address():
    def accept():
        while True:
            threading.Thread(target=serve, args=(listener.accept(),), daemon=True).start()
    listener = Listener(backlog=128)
    threading.Thread(target=accept, daemon=True).start()
    return listener.address


@functools.cache
def start_child():
    """The child ends with this process, which closes its input."""
    from . import WITH_PYTHON_LIBRARY
    own_address()
    child = subprocess.Popen(["python3", "-P", __file__], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                             env=WITH_PYTHON_LIBRARY)
    number, address = child.stdout.readline().rstrip("\n").split(" ", 1)
    return child, Remote(address, int(number))


def library():
    """Returns the module `kontiki`."""
    with starting:
        return start_child()[1]


if __name__ == "__main__":
    import kontiki
    lent[id(kontiki)] = kontiki
    print(id(kontiki), own_address(), flush=True)
    sys.stdin.read()
