import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints the messages of the topic t: java JavaReader.java BROKER PROPERTIES. */
public class JavaReader {
  public static void main(String[] words) throws Exception {
    Properties settings = new Properties();
    settings.load(new FileReader(words[1]));
    settings.put("bootstrap.servers", words[0]);
    settings.put("group.id", "g");
    settings.put("auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      while (true) consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println(record.value()));
    }
  }
}
