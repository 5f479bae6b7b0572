// @kafkajs/confluent-schema-registry for _serializers.py. The arguments are the registry's URL, and records or null.
const assert = require("node:assert/strict");
const { SchemaRegistry } = require("@kafkajs/confluent-schema-registry");
const shop = require("./shop.json");

const newClient = () => new SchemaRegistry({ host: process.argv[2] });
const textOf = (schema) => (typeof schema === "string" ? schema : JSON.stringify(schema));

async function write([type, { name, customer, order }]) {
    const topic = `kafkajs-${type}`;
    const subject = `${topic}-value`;
    await newClient().register({ type, schema: textOf(customer) }, { subject: name });
    const schema = { type, schema: textOf(order), references: [{ name, subject: name, version: 1 }] };
    const { id } = await newClient().register(schema, { subject });
    assert.equal((await newClient().register(schema, { subject })).id, id);
    assert.equal(await newClient().getLatestSchemaId(subject), id);
    return { topic, value_base64: (await newClient().encode(id, shop.order)).toString("base64"), headers: [] };
}

const read = (record) => newClient().decode(Buffer.from(record.value_base64, "base64"));

const records = JSON.parse(process.argv[3]);
Promise.all(records ? records.map(read) : Object.entries(shop.formats).map(write)).then((done) =>
    console.log(JSON.stringify(done)),
);
