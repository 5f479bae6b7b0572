"""confluent-kafka-python for _serializers.py. The arguments are the registry's URL, and records or null."""
import base64
import json
import sys
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

SHOP = json.loads(Path(__file__).with_name("shop.json").read_text())
FILES = [json_format.ParseDict(one, descriptor_pb2.FileDescriptorProto()) for one in SHOP["descriptors"]]
Order = message_factory.GetMessages(FILES)["shop.Order"]
WAYS = ({}, {"auto.register.schemas": False}, {"auto.register.schemas": False, "use.latest.version": True},
        {"normalize.schemas": True, "schema.id.serializer": header_schema_id_serializer})


def new_client():
    """It has no cache yet, so it must ask the registry."""
    return SchemaRegistryClient({"url": sys.argv[1]})


def write(kind, way):
    client, texts = new_client(), SHOP["formats"][kind]
    context = SerializationContext(f"python-{kind}", MessageField.VALUE, [])
    if kind == "PROTOBUF":
        data = ProtobufSerializer(Order, client, way)(Order(**SHOP["order"]), context)
    else:
        client.register_schema(texts["name"], Schema(json.dumps(texts["customer"]), kind))
        schema = Schema(json.dumps(texts["order"]), kind, [SchemaReference(texts["name"], texts["name"], 1)])
        serializer = AvroSerializer if kind == "AVRO" else JSONSerializer
        data = serializer(schema_registry_client=client, schema_str=schema, conf=way)(SHOP["order"], context)
    headers = [{"name": name, "value_base64": base64.b64encode(value).decode()} for name, value in context.headers]
    return {"topic": context.topic, "value_base64": base64.b64encode(data).decode(), "headers": headers}


def read(record):
    headers = [(one["name"], base64.b64decode(one["value_base64"])) for one in record["headers"]]
    given = base64.b64decode(record["value_base64"]), SerializationContext(record["topic"], MessageField.VALUE, headers)
    if record["topic"].endswith("PROTOBUF"):
        return json_format.MessageToDict(ProtobufDeserializer(Order, {}, new_client())(*given))
    deserializer = AvroDeserializer if record["topic"].endswith("AVRO") else JSONDeserializer
    return deserializer(schema_registry_client=new_client(), schema_str=None)(*given)


if __name__ == "__main__":
    records = json.loads(sys.argv[2])
    done = map(read, records) if records else (write(kind, way) for kind in SHOP["formats"] for way in WAYS)
    print(json.dumps(list(done)))
