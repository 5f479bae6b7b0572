import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Apache Kafka's own client, kafka-clients. Only the main thread touches the clients and writes; between two operations it
 * polls the group's consumer. What each operation takes and answers stands in tests/clients/README.md.
 */
class JavaAdapter {
    interface Operation {
        /** Null stands for an answer without fields. */
        Map<String, ?> run(JsonNode given) throws Exception;
    }

    static final ObjectMapper JSON = new ObjectMapper();
    static final PrintStream OUT = System.out;

    public static void main(String[] arguments) throws Exception {
        System.setOut(System.err); // a library's chatter is no answer
        Properties common = settings();
        common.put("bootstrap.servers", arguments[0]);
        Member member = new Member(common);
        Map<String, Operation> operations = new HashMap<>();
        Properties build = new Properties();
        build.load(JavaAdapter.class.getResourceAsStream("/kafka/kafka-version.properties"));
        operations.put("hello", given -> Map.of("version", build.get("version")));
        member.addTo(operations);
        new Records(common).addTo(operations);
        new Administration(common).addTo(operations);
        BlockingQueue<String> lines = readLines();
        for (String line = next(lines, member); !line.isEmpty(); line = next(lines, member))
            answer(JSON.readTree(line), operations);
        member.leave();
        System.exit(0);
    }

    /** Standard input, line by line; an empty one at its end. */
    static BlockingQueue<String> readLines() {
        BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        Thread.ofPlatform().daemon().start(() -> {
            Scanner input = new Scanner(System.in);
            while (input.hasNextLine())
                lines.add(input.nextLine());
            lines.add("");
        });
        return lines;
    }

    static String next(BlockingQueue<String> lines, Member member) throws InterruptedException {
        while (lines.isEmpty() && member.poll()) {
        }
        return lines.take();
    }

    static void answer(JsonNode line, Map<String, Operation> operations) {
        int id = line.get("id").asInt();
        try {
            Map<String, ?> found = operations.get(line.get("op").asText()).run(line);
            emit(Map.of("id", id, "ok", found == null ? Map.of() : found));
        } catch (Exception error) { // whatever the client throws is its answer
            error.printStackTrace();
            Throwable cause = error instanceof ExecutionException ? error.getCause() : error;
            emit(Map.of("id", id, "error", cause.toString()));
        }
    }

    static void emit(Map<String, ?> message) {
        OUT.println(JSON.<JsonNode>valueToTree(message));
        OUT.flush();
    }

    static Properties with(Properties common, Object... pairs) {
        Properties made = new Properties();
        made.putAll(common);
        for (int i = 0; i < pairs.length; i += 2)
            made.put(pairs[i], pairs[i + 1].toString());
        return made;
    }

    /** What the client needs beside the brokers' addresses. The file that $KCAT_CONFIG names has it as librdkafka does. */
    static Properties settings() throws IOException {
        Properties made = new Properties();
        String path = System.getenv("KCAT_CONFIG");
        if (path == null)
            return made;
        Map<String, String> given = new HashMap<>();
        for (String line : Files.readAllLines(Path.of(path))) {
            String[] pair = line.split("=", 2);
            given.put(pair[0], pair[1]);
        }
        String mechanism = given.get("sasl.mechanism");
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        made.put("security.protocol", given.get("security.protocol"));
        made.put("ssl.truststore.type", "PEM");
        made.put("ssl.truststore.location", given.get("ssl.ca.location"));
        made.put("sasl.mechanism", mechanism);
        String login = "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";";
        made.put("sasl.jaas.config", String.format(login, module, given.get("sasl.username"), given.get("sasl.password")));
        return made;
    }
}
