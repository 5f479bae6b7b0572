// Registers each schema file of its arguments, and reads it back as Java's consumers and Kafka Connect do.
// Arguments: the registry's URL, then paths below the current folder. It prints each path that has passed.
package example;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.TypeElement;
import io.confluent.kafka.schemaregistry.avro.AvroSchema;
import io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import io.confluent.kafka.schemaregistry.client.rest.RestService;
import io.confluent.kafka.schemaregistry.client.rest.entities.SchemaReference;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

public class RegistryTrip {
    public static void main(String[] arguments) throws Exception {
        for (String path : List.of(arguments).subList(1, arguments.length)) {
            try {
                if (path.endsWith(".avsc")) avro(arguments[0], path);
                else protobuf(arguments[0], path);
                System.out.println(path);
            } catch (Exception error) {
                System.err.println(path + ": " + error);
            }
        }
    }

    static void avro(String url, String path) throws Exception {
        var sent = new AvroSchema(Files.readString(Path.of(path)));
        int id = new CachedSchemaRegistryClient(url, 10).register(path, sent);
        var consumer = new CachedSchemaRegistryClient(url, 10);
        expect("the served schema", sent, consumer.getSchemaById(id));
        expect("its version", 1, consumer.getVersion(path, consumer.getSchemaById(id)));
        expect("the subject is listed", true, consumer.getAllSubjects().contains(path));
    }

    static void protobuf(String url, String path) throws Exception {
        var registry = new RestService(url);
        String text = Files.readString(Path.of(path));
        var sent = parse(text);
        var references = new ArrayList<SchemaReference>();
        for (String name : sent.getImports())
            if (Files.exists(Path.of(name))) references.add(new SchemaReference(name, name, 1));
        int id = registry.registerSchema(text, "PROTOBUF", references, path).getId();
        var served = parse(registry.getId(id).getSchemaString());
        expect("the served positions", positions(sent.getTypes()), positions(served.getTypes()));

        String descriptor;
        try (var in = URI.create(url + "/schemas/ids/" + id + "/schema?format=serialized").toURL().openStream()) {
            descriptor = new String(in.readAllBytes());
        }
        // Wire's printer escapes nothing in strings.
        for (String again : List.of(served.toSchema().replace("\\", "\\\\"), descriptor))
            expect("the id that a lookup finds", id,
                   registry.lookUpSubjectVersion(again, "PROTOBUF", references, path, false, true).getId());

        // Python's serializer registers the descriptor, and counts in it.
        int ofPython = registry.registerSchema(descriptor, "PROTOBUF", references, path).getId();
        expectPositions(FileDescriptorProto.parseFrom(Base64.getDecoder().decode(descriptor)).getMessageTypeList(),
                        parse(registry.getId(ofPython).getSchemaString()).getTypes());
    }

    static ProtoFileElement parse(String text) {
        return ProtoParser.Companion.parse(Location.get(""), text);
    }

    static List<TypeElement> messages(List<TypeElement> types) {
        return types.stream().filter(MessageElement.class::isInstance).toList();
    }

    static List<String> positions(List<TypeElement> types) {
        return messages(types).stream().map(one -> one.getName() + positions(one.getNestedTypes())).toList();
    }

    static void expectPositions(List<DescriptorProto> written, List<TypeElement> types) {
        for (int i = 0; i < written.size(); i++) {
            if (written.get(i).getOptions().getMapEntry()) continue;
            TypeElement read = messages(types).get(i);
            expect("the message at position " + i, written.get(i).getName(), read.getName());
            expectPositions(written.get(i).getNestedTypeList(), read.getNestedTypes());
        }
    }

    static void expect(String what, Object wanted, Object found) {
        if (!wanted.equals(found)) throw new IllegalStateException(what + ": " + found + ", not " + wanted);
    }
}
