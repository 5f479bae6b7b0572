"""Schemas and a client of the registry, for the process tests."""
import json
from urllib.parse import quote

from _cluster import wait_until
from _http import Http


def record(name="Order", **fields):
    """An Avro schema. A field is its type, or its type and its default."""
    return json.dumps({"type": "record", "name": name, "fields": [
        {"name": field, **({"type": it[0], "default": it[1]} if isinstance(it, tuple) else {"type": it})}
        for field, it in fields.items()]})


def versions(subject):
    return f"/subjects/{quote(subject, safe='')}/versions"


class Registry(Http):
    def __init__(self, broker, login=None):
        super().__init__(broker, login, headers={"Content-Type": "application/vnd.schemaregistry.v1+json"})
        wait_until("schemas are on", lambda: self.ask("GET", "/subjects")[0] == 200)

    def add(self, subject, schema, **more):
        return self.post(versions(subject), {"schema": schema, **more})["id"]

    def refusal(self, subject, schema, **more):
        return self.code("POST", versions(subject), {"schema": schema, **more})

    def put(self, path, **body):
        return self.must("PUT", path, body)

    def delete(self, path):
        return self.must("DELETE", path)

    def everything(self):
        return self.get("/schemas?deleted=true")
