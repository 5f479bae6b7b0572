import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.MemoryRecords;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/**
 * Sends single requests, written in JSON, with Kafka's own codec, and prints the answers. Reads lines
 * {"id": 1, "op": "ask", "api": "Metadata", "version": 12, "body": {...}, "connection": "a"} and answers as an adapter of the
 * clients' tests does (tests/clients/_adapter.py). Fields that the body leaves out have their defaults. Connections are opened
 * when they are first named; each has a thread of its own, so that a request that waits holds up its connection only.
 */
class Ask {
    static final ObjectMapper JSON = new ObjectMapper();
    static final String MESSAGES = "org.apache.kafka.common.message.";
    static final int ANSWER_MS = 60_000;

    final String host;
    final int port;
    final ExecutorService thread = Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory());
    Socket socket;
    int correlation = 0;

    Ask(String address) {
        int colon = address.lastIndexOf(':');
        host = address.substring(0, colon);
        port = Integer.parseInt(address.substring(colon + 1));
    }

    public static void main(String[] arguments) {
        Map<String, Ask> connections = new HashMap<>();
        Scanner lines = new Scanner(System.in);
        while (lines.hasNextLine()) {
            try {
                JsonNode line = JSON.readTree(lines.nextLine());
                String name = line.path("connection").asText("");
                connections.computeIfAbsent(name, _ -> new Ask(arguments[0])).answer(line);
            } catch (IOException error) {
                throw new IllegalArgumentException(error);
            }
        }
        System.exit(0);
    }

    void answer(JsonNode line) {
        thread.execute(() -> {
            ObjectNode answer = JSON.createObjectNode();
            answer.set("id", line.get("id"));
            try {
                answer.set("ok", ask(line.get("api").asText(), (short) line.get("version").asInt(), line.path("body")));
            } catch (Exception error) {
                answer.put("error", error.toString());
                hangUp();
            }
            synchronized (JSON) {
                System.out.println(answer);
                System.out.flush();
            }
        });
    }

    /** The answer's body; null for a Produce with acks=0, which has none. */
    JsonNode ask(String api, short version, JsonNode given) throws Exception {
        ApiMessage request = (ApiMessage) Class.forName(MESSAGES + api + "RequestData").getConstructor().newInstance();
        JsonNode body = withDefaults(request, given, api + "RequestData", version);
        request = (ApiMessage) converter(api + "RequestData").getMethod("read", JsonNode.class, short.class)
                          .invoke(null, body, version);
        ApiMessageType type = ApiMessageType.fromApiKey(request.apiKey());
        RequestHeaderData header = new RequestHeaderData().setRequestApiKey(request.apiKey()).setRequestApiVersion(version)
                                       .setCorrelationId(++correlation).setClientId("ask");
        ByteBuffer bytes = RequestUtils.serialize(header, type.requestHeaderVersion(version), request, version);
        if (socket == null) {
            socket = new Socket(host, port);
            socket.setSoTimeout(ANSWER_MS);
        }
        ByteBuffer frame = ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining()).put(bytes);
        socket.getOutputStream().write(frame.array());
        if (api.equals("Produce") && body.get("acks").asInt() == 0)
            return JSON.nullNode();
        return readAnswer(type, api + "ResponseData", version);
    }

    JsonNode readAnswer(ApiMessageType type, String name, short version) throws Exception {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(in.readInt()));
        ResponseHeaderData header = new ResponseHeaderData(new ByteBufferAccessor(bytes), type.responseHeaderVersion(version));
        if (header.correlationId() != correlation)
            throw new IOException("answer to request " + header.correlationId() + " instead of " + correlation);
        ApiMessage answer = type.newResponse();
        answer.read(new ByteBufferAccessor(bytes), version);
        if (bytes.hasRemaining())
            throw new IOException(bytes.remaining() + " bytes after the answer");
        JsonNode json = (JsonNode) converter(name).getMethod("write", answer.getClass(), short.class)
                            .invoke(null, answer, version);
        if (answer instanceof FetchResponseData fetched)
            addRecords(fetched, json);
        return json;
    }

    /** The codec leaves record batches empty in JSON. */
    static void addRecords(FetchResponseData fetched, JsonNode json) {
        for (int i = 0; i < fetched.responses().size(); ++i) {
            var partitions = fetched.responses().get(i).partitions();
            for (int j = 0; j < partitions.size(); ++j) {
                ObjectNode partition = (ObjectNode) json.at("/responses/" + i + "/partitions/" + j);
                if (partitions.get(j).records() instanceof MemoryRecords records)
                    partition.put("records", Utils.toArray(records.buffer()));
            }
        }
    }

    void hangUp() {
        try {
            if (socket != null)
                socket.close();
        } catch (IOException ignored) {
            // It is gone either way.
        }
        socket = null;
    }

    /** What is given, and the defaults of the message's other fields, in the elements of lists as well. */
    static JsonNode withDefaults(Object message, JsonNode given, String name, short version) throws Exception {
        Class<?> writer = converter(name);
        ObjectNode whole = (ObjectNode) writer.getMethod("write", message.getClass(), short.class)
                               .invoke(null, message, version);
        for (var fields = given.fields(); fields.hasNext();) {
            Map.Entry<String, JsonNode> field = fields.next();
            JsonNode value = field.getValue();
            Class<?> inner = structOf(message, field.getKey());
            String innerName = name.split("\\$")[0] + "$" + (inner == null ? "" : inner.getSimpleName());
            if (inner != null && value.isArray()) {
                ArrayNode list = JSON.createArrayNode();
                for (JsonNode one : value)
                    list.add(withDefaults(inner.getConstructor().newInstance(), one, innerName, version));
                value = list;
            } else if (inner != null && value.isObject()) {
                value = withDefaults(inner.getConstructor().newInstance(), value, innerName, version);
            }
            whole.set(field.getKey(), value);
        }
        return whole;
    }

    /** The class of a field that is a struct or a list of structs; null for others. */
    static Class<?> structOf(Object message, String field) throws Exception {
        var getter = message.getClass().getMethod(field);
        var type = getter.getGenericReturnType();
        if (!(type instanceof ParameterizedType) && java.util.Collection.class.isAssignableFrom(getter.getReturnType()))
            type = getter.getReturnType().getGenericSuperclass();
        if (type instanceof ParameterizedType list)
            type = list.getActualTypeArguments()[0];
        return type instanceof Class<?> struct && ApiMessageType.class.getPackage().equals(struct.getPackage()) ? struct : null;
    }

    /** Of a message "MetadataRequestData", or of a struct in it, "MetadataRequestData$MetadataRequestTopic". */
    static Class<?> converter(String name) throws ClassNotFoundException {
        int dollar = name.indexOf('$');
        String outer = dollar < 0 ? name : name.substring(0, dollar);
        return Class.forName(MESSAGES + outer + "JsonConverter" + (dollar < 0 ? "" : name.substring(dollar) + "JsonConverter"));
    }
}
