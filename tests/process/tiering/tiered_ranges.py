"""A reader of a tiered topic gets the right messages or an error, however the bucket answers a range."""
import unittest

from _bucket import error
from _tiers import STORAGE_ERROR, TierTest


def raw(request, head, body):
    """The mock closes the connection after this answer."""
    request.wfile.write(f"HTTP/1.1 {head}\r\nConnection: close\r\n\r\n".encode() + body)


def half_of_wrong_bytes(request, part, _whole):
    raw(request, f"206 Partial Content\r\nContent-Length: {len(part)}", b"?" * (len(part) // 2))


def chunked(request, part, _whole):
    chunks = [part[at:at + 9000] for at in range(0, len(part), 9000)] + [b""]
    raw(request, "206 Partial Content\r\nTransfer-Encoding: chunked",
        b"".join(b"%x\r\n%s\r\n" % (len(one), one) for one in chunks))


def after_interim_answer(request, part, _whole):
    request.wfile.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n")
    return 206, part


def redirect(request, part, _whole):
    raw(request, f"307 Temporary Redirect\r\nLocation: /safe/moved\r\nContent-Length: {len(part)}", b"?" * len(part))


SOUND = {
    "in chunks": chunked,
    "without a length": lambda request, part, _whole: raw(request, "206 Partial Content", part),
    "the whole object": lambda _request, _part, whole: (200, whole),
    "the range with status 200": lambda _request, part, _whole: (200, part),
    "after an interim answer": after_interim_answer,
}
PASSING = {
    "half an answer": half_of_wrong_bytes,
    "a proxy's error of the range's length": lambda _request, part, _whole: (502, b"?" * len(part)),
}
WRONG = {
    "a short object": lambda _request, part, _whole: (206, part[:-1]),
    "an error with status 206": lambda *_: (206, error(500, "InternalError")[1]),
    "other bytes of the range's length": lambda _request, part, _whole: (206, b"?" * len(part)),
    "a redirect": redirect,
}


class Ranges(TierTest):
    def answer_ranges(self, *turns):
        """The answers take turns for each range. A restart empties the cache."""
        asked = {}

        def trouble(request, serve):
            answer = serve()
            if "Range" not in request.headers or answer[0] != 206:
                return answer
            key = request.path, request.headers["Range"]
            asked[key] = asked.get(key, -1) + 1
            turn = turns[asked[key] % len(turns)]
            whole = self.bucket.objects[request.path.removeprefix("/safe/")]
            return turn(request, answer[1], whole) if turn else answer
        self.lose_cluster()
        self.bucket.trouble = trouble
        self.launch(*self.nodes)
        return asked

    def test_answers(self):
        self.begin_offloaded(1)
        for name, answer in SOUND.items():
            with self.subTest(name):
                asked = self.answer_ranges(answer)
                self.assert_whole()
                self.assertTrue(any(not span.startswith("bytes=0-") for _, span in asked))
        for name, answer in PASSING.items():
            with self.subTest(name):
                asked = self.answer_ranges(answer, None)
                self.assert_whole()
                self.assertGreater(max(asked.values()), 0)
        for name, answer in WRONG.items():
            with self.subTest(name):
                asked = self.answer_ranges(answer)
                self.eventually("the bucket is asked", lambda asked=asked: self.fetch_error(0) and asked)
                self.assertEqual(self.fetch_error(0), STORAGE_ERROR)
                self.bucket.mend()
                self.assert_whole()


if __name__ == "__main__":
    unittest.main()
