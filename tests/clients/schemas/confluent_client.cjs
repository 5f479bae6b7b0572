// @confluentinc/schemaregistry for _serializers.py. The arguments are the registry's URL, and records or null.
const library = require("@confluentinc/schemaregistry");
const { create, createFileRegistry, createMutableRegistry, fromJson } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
const shop = require("./shop.json");

const NAMES = { AVRO: "Avro", JSON: "Json", PROTOBUF: "Protobuf" };
const registry = createMutableRegistry(
    createFileRegistry(fromJson(FileDescriptorSetSchema, { file: shop.descriptors })),
);
const newClient = () => new library.SchemaRegistryClient({ baseURLs: [process.argv[2]] });
const textOf = (schema) => (typeof schema === "string" ? schema : JSON.stringify(schema));

async function write(topic, kind, way) {
    const Serializer = library[`${NAMES[kind]}Serializer`];
    const serializer = new Serializer(
        newClient(),
        library.SerdeType.VALUE,
        kind === "PROTOBUF" ? { ...way, registry } : way,
    );
    const order = kind === "PROTOBUF" ? create(registry.getMessage("shop.Order"), shop.order) : shop.order;
    const added = {};
    const data = await serializer.serialize(topic, order, added);
    const headers = Object.entries(added).map(([name, value]) => ({ name, value_base64: value.toString("base64") }));
    return { topic, value_base64: data.toString("base64"), headers };
}

async function writeAll() {
    const records = [];
    for (const [schemaType, { name, customer, order }] of Object.entries(shop.formats)) {
        const topic = `javascript-${schemaType}`;
        const references = [{ name, subject: name, version: 1 }];
        await newClient().register(name, { schemaType, schema: textOf(customer) });
        await newClient().register(`${topic}-value`, { schemaType, schema: textOf(order), references });
        const ways = [
            { useLatestVersion: true },
            { useLatestVersion: true, schemaIdSerializer: library.HeaderSchemaIdSerializer },
        ];
        // The descriptor must find the .proto text that is registered.
        if (schemaType === "PROTOBUF") ways.push({ autoRegisterSchemas: false }, { autoRegisterSchemas: true });
        for (const way of ways) records.push(await write(topic, schemaType, way));
    }
    return records;
}

function read({ topic, value_base64, headers }) {
    const Deserializer = library[`${NAMES[topic.split("-")[1]]}Deserializer`];
    const named = Object.fromEntries(headers.map((one) => [one.name, Buffer.from(one.value_base64, "base64")]));
    return new Deserializer(newClient(), library.SerdeType.VALUE, {}).deserialize(
        topic,
        Buffer.from(value_base64, "base64"),
        named,
    );
}

const records = JSON.parse(process.argv[3]);
(records ? Promise.all(records.map(read)) : writeAll()).then((done) =>
    console.log(JSON.stringify(done, (key, value) => (key === "$typeName" ? undefined : value))),
);
