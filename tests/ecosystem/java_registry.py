"""Java reads each served schema as its sender meant it, and finds it again after printing it.

conda-forge's trino-server has Confluent's registry client 7.5 with its Avro parser. It also has Square's Wire, with
which Confluent's Protobuf serializer parses. It lacks that serializer, so the test counts positions itself.
"""
import graphlib
import re
import shutil
import subprocess
import sys
import unittest
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tests/process", "tools")]

from _commands import CommandTest  # noqa: E402
from _schemas import Registry, record  # noqa: E402
from downloads import QUICK_JVM, cached, java_program, run  # noqa: E402

TRINO = "trino-server=434"
ACCOUNT = 'syntax = "proto3"; package bank; message Account { %s message Deposit {} %s message Withdrawal {} }'
MAP = "map<string, string> labels = 1;"
FILES = {
    "generated.proto": ACCOUNT % ("""repeated .bank.Account.LabelsEntry labels = 1;
        message LabelsEntry { option map_entry = true; string key = 1; string value = 2; }""", ""),
    "map_first.proto": ACCOUNT % (MAP, ""),
    "map_between.proto": ACCOUNT % ("", MAP),
    "debezium.proto": """syntax = "proto3"; package shop-db.public.2024_orders;
        message Value { bool deleted = 1; optional string __deleted = 2; Source source = 3; message Source {}
        int32 small = 4 [(confluent.field_meta) = {params: [{key: "connect.type", value: "int16"}, {key: "a"}]}]; }""",
    "values.proto": r"""syntax = "proto2"; import "google/protobuf/descriptor.proto";
        message Range { repeated double ends = 1; optional Range inner = 2; optional string note = 3; }
        extend google.protobuf.FieldOptions { optional float most = 50000; optional Range range = 50001; }
        message Loan {
          optional float a = 1 [(most) = 1000000, default = 1000000];
          optional double b = 2 [(range) = {ends: [-1e30, 0.000001], inner: {note: "it's grün"}}, default = -inf];
          optional string c = 3 [default = "it's 1e+06 \\ größe", json_name = "C"];
          optional double d = 4 [default = nan, (range) = {}];
          optional uint64 e = 5 [default = 18446744073709551615];
          oneof choice { bool f = 6; } optional bool g = 7; reserved 8 to 9; extensions 100 to max;
        }""",
    "order.avsc": record("a.Order", price=("double", 1e20), note=(["null", "string"], None), to=("string", "Tromsø")),
}


def copy_jars(folder):
    run("micromamba", "create", "-qy", "-p", folder / "whole", "--override-channels", "-c", "conda-forge", "--no-deps",
        TRINO)
    trino = folder / "whole/opt/trino-server"
    for jar in [*trino.glob("plugin/kafka/*.jar"), *trino.glob("lib/jackson-annotations-*.jar")]:
        shutil.copy(jar, folder)
    shutil.rmtree(folder / "whole")


class JavaRegistry(CommandTest):
    def test_our_files_and_those_of_googles_apis(self):
        jars = cached("registry-client", TRINO, copy_jars)
        with zipfile.ZipFile(next(jars.glob("proto-google-common-protos-*.jar"))) as jar:
            files = FILES | {name: jar.read(name).decode() for name in jar.namelist() if name.endswith(".proto")}
        self.assertGreater(len(files), 40)
        for name, text in files.items():
            (self.home / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / name).write_text(text)
        imports = {name: files.keys() & re.findall(r'import "(.*?)"', text) for name, text in files.items()}
        names = list(graphlib.TopologicalSorter(imports).static_order())
        program = java_program(f"{jars}/*", Path(__file__).parent / "java/RegistryTrip.java")
        url = f"http://{Registry(self.one_broker()).address}"
        done = subprocess.run(["java", *QUICK_JVM, "-cp", program, "example.RegistryTrip", url, *names],
                              cwd=self.home, capture_output=True, text=True, timeout=600)
        self.assertEqual(set(names) - set(done.stdout.split()), set(), done.stderr)


if __name__ == "__main__":
    unittest.main()
