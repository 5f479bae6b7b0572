// Prints the messages of the topic t: node kafkajs_reader.cjs BROKER TOKEN_URL CLIENT SECRET.
'use strict'

const { Kafka, logLevel } = require('kafkajs')

const [broker, url, client, secret] = process.argv.slice(2)

async function oauthBearerProvider () {
  const answer = await fetch(url, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(`${client}:${secret}`)}` },
    body: new URLSearchParams({ grant_type: 'client_credentials' })
  })
  return { value: (await answer.json()).access_token }
}

async function read () {
  const sasl = { mechanism: 'oauthbearer', oauthBearerProvider }
  const kafka = new Kafka({ brokers: [broker], sasl, reauthenticationThreshold: 2000, logLevel: logLevel.NOTHING })
  const consumer = kafka.consumer({ groupId: 'g', maxWaitTimeInMs: 500 })
  await consumer.connect()
  await consumer.subscribe({ topic: 't', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) })
}

read().catch((error) => {
  console.error(error.message)
  process.exit(1)
})
