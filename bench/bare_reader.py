"""Does nothing but read a broker's files from the disk and send them over the loopback: python3 bare_reader.py FOLDER BYTES_PER_SECOND

A second's worth at once, as librdkafka wants it; by pieces and with rests as a broker's beside flushes. Who receives
it gets a core only while nobody else wants it, as the client of the scenario `cold`. Ends when it is killed.
"""
import os
import socket
import sys
import time
from pathlib import Path

PIECE_BYTES = 128 * 1024
REST_PER_WORK = 10


def receive(connection):
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    into = bytearray(8 * PIECE_BYTES)
    while connection.recv_into(into):
        pass


def pieces(folder):
    """The files' bytes, again and again; each piece is valid until the next one."""
    piece = memoryview(bytearray(PIECE_BYTES))
    while True:
        paths = [Path(parent, name) for parent, _, names in os.walk(folder) for name in names]
        for path in (path for path in paths if path.suffix in (".kept", ".seg")):
            try:
                with open(path, "rb", buffering=0) as file:
                    while size := file.readinto(piece):
                        yield piece[:size]
            except FileNotFoundError:  # the broker no longer needed it
                pass
        time.sleep(0.01)  # there may be none yet


def send(connection, folder, bytes_per_second):
    began, sent = time.monotonic(), 0
    work_began = began
    for piece in pieces(folder):
        connection.sendall(piece)
        sent += len(piece)
        now = time.monotonic()
        next_burst = began + int(sent / max(bytes_per_second, 1))  # 0: the consumer before found all in memory
        time.sleep(max(REST_PER_WORK * (now - work_began), next_burst - now))
        work_began = time.monotonic()


def main():
    folder, bytes_per_second = sys.argv[1], float(sys.argv[2])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        receiving = socket.create_connection(listener.getsockname())
        sending, _ = listener.accept()
    if os.fork() == 0:
        sending.close()  # so the connection ends when the sender is killed
        return receive(receiving)
    receiving.close()
    send(sending, folder, bytes_per_second)


if __name__ == "__main__":
    main()
