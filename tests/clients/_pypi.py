"""The clients that come from PyPI. The manual's programs use them too."""
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))

from downloads import python_with  # noqa: E402


def python():
    return python_with("python-clients", "confluent-kafka[avro,json,protobuf,schemaregistry]==2.16.2",
                       "aiokafka[snappy,lz4,zstd]==0.15.0", "kafka-python==3.0.13")
