// The settings of a client in each language, as text to copy.
//
// This text goes into shells and programs. It takes the user and the password from the environment, and holds only
// addresses of harmless characters, so no language needs rules of quoting.

/** @typedef {{addresses: string[], tls: boolean, login: boolean, url: string}} Target */
/** @typedef {(string | false)[]} Lines */

/** @param {string} address */
export function isPlainAddress(address) {
  return /^[\w.:[\]-]+$/.test(address);
}

/** @param {Target} target */
function protocol({ tls, login }) {
  return `${login ? "SASL_" : ""}${tls ? "SSL" : "PLAINTEXT"}`;
}

/** @param {Target} target */
const listed = ({ addresses }) => addresses.map((one) => `"${one}"`).join(", ");

/**
 * The settings of librdkafka. Each value is an expression of the language.
 * @param {Target} target @param {(name: string) => string} variable reads the environment
 */
function librdkafka(target, variable) {
  return [
    ["bootstrap.servers", `"${target.addresses.join(",")}"`],
    ...(target.tls || target.login ? [["security.protocol", `"${protocol(target)}"`]] : []),
    ...(target.tls ? [["ssl.ca.location", '"ca.pem"']] : []),
    ...(target.login
      ? [
          ["sasl.mechanism", '"SCRAM-SHA-256"'],
          ["sasl.username", variable("KAFKA_USER")],
          ["sasl.password", variable("KAFKA_PASSWORD")],
        ]
      : []),
  ];
}

/** @type {{path: string, title: string, client: string, lines: (target: Target) => Lines}[]} */
export const LANGUAGES = [
  {
    path: "shell",
    title: "Shell",
    client: "kontiki and kcat",
    lines: (target) => [
      target.login && "install -m 600 /dev/null client.conf",
      "printf '%s\\n' \\",
      ...librdkafka(target, (name) => `"$${name}"`).map(([name, value]) => `  ${name}=${value} \\`),
      "  > client.conf",
      "kontiki topic list -F client.conf",
      "kcat -F client.conf -L",
    ],
  },
  {
    path: "python-jobs",
    title: "Jobs in Python",
    client: "the library kontiki",
    lines: ({ url, login }) => [
      login && "import os",
      "import kontiki",
      "",
      "client = kontiki.Client(",
      `    [${JSON.stringify(url)}],`,
      login && '    user=os.environ["KAFKA_USER"],',
      login && '    password=os.environ["KAFKA_PASSWORD"],',
      url.startsWith("https:") && '    ca_file="ca.pem",  # leave it out for a public authority',
      ")",
      'queue = client.queue("greetings")',
      "queue.ensure()",
      'queue.add("welcome", {"to": "ada@example.org"})',
      "",
      'worker = kontiki.Worker(client, ["greetings"], concurrency=20)',
      'worker.handle("welcome", lambda job: print(job.data, flush=True))',
      "worker.run()",
    ],
  },
  {
    path: "typescript-jobs",
    title: "Jobs in TypeScript",
    client: "the library kontiki",
    lines: ({ url, login }) => [
      'import { Client, Worker } from "kontiki";',
      "",
      `const client = new Client([${JSON.stringify(url)}], {`,
      login && "  user: process.env.KAFKA_USER,",
      login && "  password: process.env.KAFKA_PASSWORD,",
      url.startsWith("https:") && '  caFile: "ca.pem", // leave it out for a public authority',
      "  timeoutMs: 30_000,",
      "});",
      'const queue = client.queue("greetings");',
      "await queue.ensure();",
      'await queue.add("welcome", { to: "ada@example.org" });',
      "",
      'const worker = new Worker(client, ["greetings"], { concurrency: 20 });',
      'worker.handle("welcome", (job) => console.log(job.data));',
      "await worker.run();",
    ],
  },
  {
    path: "python",
    title: "Python",
    client: "confluent-kafka",
    lines: (target) => [
      target.login && "import os",
      "from confluent_kafka import Producer",
      "",
      "producer = Producer({",
      ...librdkafka(target, (name) => `os.environ["${name}"]`).map(([name, value]) => `    "${name}": ${value},`),
      '    "enable.idempotence": True,',
      "})",
    ],
  },
  {
    path: "java",
    title: "Java",
    client: "kafka-clients",
    lines: (target) => [
      "var config = new Properties();",
      `config.put("bootstrap.servers", "${target.addresses.join(",")}");`,
      (target.tls || target.login) && `config.put("security.protocol", "${protocol(target)}");`,
      ...(target.tls
        ? ['config.put("ssl.truststore.type", "PEM");', 'config.put("ssl.truststore.location", "ca.pem");']
        : []),
      ...(target.login
        ? [
            'config.put("sasl.mechanism", "SCRAM-SHA-256");',
            'config.put("sasl.jaas.config", String.format(',
            '    "org.apache.kafka.common.security.scram.ScramLoginModule required username=\\"%s\\" password=\\"%s\\";",',
            '    System.getenv("KAFKA_USER"), System.getenv("KAFKA_PASSWORD")));',
          ]
        : []),
      "var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());",
    ],
  },
  {
    path: "node",
    title: "Node",
    client: "kafkajs",
    lines: (target) => [
      target.tls && 'import { readFileSync } from "node:fs";',
      'import { Kafka } from "kafkajs";',
      "",
      "const kafka = new Kafka({",
      `  brokers: [${listed(target)}],`,
      target.tls && '  ssl: { ca: readFileSync("ca.pem") },',
      target.login &&
        '  sasl: { mechanism: "scram-sha-256", username: process.env.KAFKA_USER, password: process.env.KAFKA_PASSWORD },',
      "});",
    ],
  },
  {
    path: "go",
    title: "Go",
    client: "sarama",
    lines: (target) => [
      "config := sarama.NewConfig()",
      "config.Version = sarama.V2_1_0_0",
      "config.Producer.Return.Successes = true",
      target.tls && "config.Net.TLS.Enable = true // run with SSL_CERT_FILE=ca.pem",
      ...(target.login
        ? [
            "config.Net.SASL.Enable = true // with the mechanism PLAIN",
            'config.Net.SASL.User = os.Getenv("KAFKA_USER")',
            'config.Net.SASL.Password = os.Getenv("KAFKA_PASSWORD")',
          ]
        : []),
      `producer, err := sarama.NewSyncProducer([]string{${listed(target)}}, config)`,
    ],
  },
  {
    path: "c",
    title: "C and C++",
    client: "librdkafka",
    lines: (target) => [
      "char error[512];",
      "rd_kafka_conf_t* config = rd_kafka_conf_new();",
      ...librdkafka(target, (name) => `getenv("${name}")`).map(
        ([name, value]) => `rd_kafka_conf_set(config, "${name}", ${value}, error, sizeof error);`,
      ),
      "rd_kafka_t* producer = rd_kafka_new(RD_KAFKA_PRODUCER, config, error, sizeof error);",
    ],
  },
  {
    path: "http",
    title: "HTTP",
    client: "curl",
    lines: ({ url, tls, login }) => {
      const curl = `curl${tls ? " --cacert ca.pem" : ""}${login ? ' -u "$KAFKA_USER:$KAFKA_PASSWORD"' : ""}`;
      const topic = `${url.replaceAll("'", "%27")}topics/voyages`;
      return [
        `${curl} '${topic}' \\`,
        '  -H \'Content-Type: application/vnd.kafka.json.v2+json\' -d \'{"records": [{"value": "hello"}]}\'',
        `${curl} -N '${topic}/messages?from=-1h&follow=true'`,
      ];
    },
  },
  {
    path: "sqs",
    title: "Amazon SQS",
    client: "an SQS client",
    lines: ({ url, login }) => [
      `export AWS_ENDPOINT_URL_SQS='${url.replaceAll("'", "%27").replace(/\/$/, "")}'`,
      "export AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1",
      login
        ? 'export AWS_ACCESS_KEY_ID="$KEY_ID" AWS_SECRET_ACCESS_KEY="$KEY_SECRET"'
        : "export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any",
      "export AWS_EC2_METADATA_DISABLED=true",
      'aws --endpoint-url "$AWS_ENDPOINT_URL_SQS" sqs list-queues',
    ],
  },
];
