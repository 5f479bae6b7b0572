"""A client's CA and certificate."""
import os
import ssl

File = str | os.PathLike[str] | None


class Tls:
    """Threads may share it."""

    def __init__(self, ca_file: File, cert_file: File, key_file: File) -> None:
        if key_file is not None and cert_file is None:
            raise ValueError("key_file needs cert_file.")
        given = {"ca_file": ca_file, "cert_file": cert_file, "key_file": key_file}
        self.files = {option: os.path.abspath(file) for option, file in given.items() if file}
        self._made: tuple[object, ssl.SSLContext] | None = None

    def context(self) -> ssl.SSLContext:
        """It is made anew when a file has changed, and when gevent has replaced its class. Raises OSError."""
        try:
            changed_at = [os.stat(file).st_mtime_ns for file in self.files.values()]
        except OSError:  # the application may have given a temporary file
            if self._made is not None and isinstance(self._made[1], ssl.SSLContext):
                return self._made[1]
            changed_at = []
        version = ssl.SSLContext, changed_at
        if self._made is None or self._made[0] != version:
            self._made = version, self._load()
        return self._made[1]

    def _load(self) -> ssl.SSLContext:
        ca_file, cert_file, key_file = map(self.files.get, ("ca_file", "cert_file", "key_file"))
        try:
            context = ssl.create_default_context(cafile=ca_file)
        except OSError as error:
            raise OSError(f"ca_file {ca_file} must be a file of PEM certificates: {error}") from None
        try:
            if cert_file is not None:
                context.load_cert_chain(cert_file, key_file, password="")  # OpenSSL would ask on the terminal
        except OSError as error:
            raise OSError(f"cert_file {cert_file} must be a PEM certificate, and key_file {key_file or cert_file} "
                          f"must have its key without a password: {error}") from None
        return context
