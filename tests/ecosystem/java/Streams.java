package example;

import java.io.FileReader;
import java.io.IOException;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.GlobalKTable;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;

/**
 * An instance of an application of Kafka Streams, until it is killed: counts the words of the topic "words" by their kind, which
 * the table "kinds" tells, exactly once. Every count goes to "counts", so that each kind has 1, 2, 3 ... there. Between the two
 * are a topic that repartitions, a store, its changelog and a standby replica. The argument is a folder for the stores.
 */
class Streams {
    public static void main(String[] arguments) throws IOException {
        StreamsBuilder builder = new StreamsBuilder();
        GlobalKTable<String, String> kinds = builder.globalTable("kinds");
        KStream<String, String> words = builder.stream("words");
        words.join(kinds, (key, word) -> word, (word, kind) -> kind)
            .groupBy((key, kind) -> kind, Grouped.as("by-kind"))
            .count()
            .toStream()
            .mapValues(count -> count.toString())
            .to("counts");
        new KafkaStreams(builder.build(), settings(arguments[0])).start();
    }

    static Properties settings(String folder) throws IOException {
        Properties settings = new Properties();
        settings.load(new FileReader("client.properties"));
        settings.put("application.id", "counter");
        settings.put("state.dir", folder);
        settings.put("processing.guarantee", "exactly_once_v2");
        settings.put("num.stream.threads", 2);
        settings.put("num.standby.replicas", 1);
        settings.put("statestore.cache.max.bytes", 0);  // else it leaves out counts that are soon replaced
        settings.put("session.timeout.ms", 6000);
        settings.put("heartbeat.interval.ms", 2000);
        settings.put("default.key.serde", Serdes.StringSerde.class);
        settings.put("default.value.serde", Serdes.StringSerde.class);
        return settings;
    }
}
