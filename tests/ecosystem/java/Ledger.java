package example;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints each offset of partition 0 with the CRC-32 of its value. A reset of the offset ends it with an exception. */
public class Ledger {
  public static void main(String[] words) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", words[0], "auto.offset.reset", "none", "isolation.level", "read_committed");
    var partition = new TopicPartition(words[1], 0);
    long end = Long.parseLong(words[2]);
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), bytes)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      for (long next = 0; next < end; ) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          var crc = new CRC32();
          crc.update(record.value());
          System.out.println(record.offset() + " " + crc.getValue());
          next = record.offset() + 1;
        }
      }
    }
  }
}
