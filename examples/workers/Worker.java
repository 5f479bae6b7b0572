// A worker for the queue `reports`. It renews its lock, and finishes its job after SIGTERM. See docs/build/frameworks.md.
import static org.apache.kafka.clients.consumer.AcknowledgeType.*;

import com.fasterxml.jackson.databind.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

final ObjectMapper JSON = new ObjectMapper();
volatile boolean stopping;

Void work(JsonNode job) throws Exception {
  if (!job.path("name").asText().equals("render")) throw new Exception("unknown name " + job.path("name"));
  IO.println("start " + job.at("/data/title").asText());
  TimeUnit.SECONDS.sleep(job.at("/data/seconds").asInt());
  IO.println("end " + job.at("/data/title").asText());
  return null;
}

AcknowledgeType verdict(Future<?> running) throws InterruptedException {
  try {
    running.get(1, TimeUnit.SECONDS);
    return ACCEPT;
  } catch (TimeoutException stillRunning) {
    return RENEW;
  } catch (ExecutionException error) {
    error.getCause().printStackTrace();
    return RELEASE;
  }
}

void main() throws Exception {
  var config = new Properties();
  config.load(new FileReader("client.properties"));
  config.putAll(Map.of("group.id", "reports", "share.acknowledgement.mode", "explicit",
                       "share.acquire.mode", "record_limit", "max.poll.records", 1));
  var closed = new CompletableFuture<Void>();
  Runtime.getRuntime().addShutdownHook(new Thread(() -> { stopping = true; closed.join(); }));
  var thread = Executors.newSingleThreadExecutor();
  var running = new HashMap<String, Future<?>>();
  try (var queue = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
    queue.subscribe(List.of("reports"));
    while (!stopping || !running.isEmpty()) {
      // After a renewal, poll() returns the same job again.
      for (var job : queue.poll(Duration.ofSeconds(1))) {
        var place = job.partition() + "-" + job.offset();
        var verdict = verdict(running.computeIfAbsent(place, _ -> thread.submit(() -> work(JSON.readTree(job.value())))));
        queue.acknowledge(job, verdict);
        var refusal = queue.commitSync().values().stream().flatMap(Optional::stream).findAny();
        refusal.ifPresent(error -> System.err.println("job " + place + " may run again: " + error));
        if (verdict != RENEW || refusal.isPresent()) running.remove(place).cancel(true);
      }
    }
  } finally {
    thread.shutdownNow();
    closed.complete(null);
  }
}
