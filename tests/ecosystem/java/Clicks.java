package example;

import java.io.FileReader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple2;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A Flink job that counts the clicks of each page exactly once, and writes every count: "home 1", "home 2" and so on.
 * It has one sink for each of Flink's ways to name transactions. The optional argument is a checkpoint to restore.
 */
public class Clicks {
    public static void main(String[] arguments) throws Exception {
        var client = new Properties();
        client.load(new FileReader("client.properties"));
        var settings = Configuration.fromMap(Map.of(
            "parallelism.default", "2",
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            "execution.checkpointing.interval", "3s",
            "execution.checkpointing.dir", Path.of("checkpoints").toUri().toString()));
        if (arguments.length > 0)
            settings.setString("execution.state-recovery.path", arguments[0]);
        var flink = StreamExecutionEnvironment.getExecutionEnvironment(settings);

        var source = KafkaSource.<String>builder().setProperties(client).setTopics("clicks").setGroupId("clicks")
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        var counts = flink.fromSource(source, WatermarkStrategy.noWatermarks(), "clicks")
            .map(page -> Tuple2.of(page, 1)).returns(Types.TUPLE(Types.STRING, Types.INT))
            .keyBy(click -> click.f0).sum(1)
            .map(count -> count.f0 + " " + count.f1);
        counts.sinkTo(sink(client, "clicks-incrementing", TransactionNamingStrategy.INCREMENTING));
        counts.sinkTo(sink(client, "clicks-pooling", TransactionNamingStrategy.POOLING));
        flink.execute();
    }

    static KafkaSink<String> sink(Properties client, String topic, TransactionNamingStrategy naming) {
        return KafkaSink.<String>builder()
            .setKafkaProducerConfig(client)
            .setProperty("transaction.timeout.ms", "900000")
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix(topic)
            .setTransactionNamingStrategy(naming)
            .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic(topic)
                .setValueSerializationSchema(new SimpleStringSchema()).build())
            .build();
    }
}
