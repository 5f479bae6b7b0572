// Kafka's Java share consumers, for the scenarios `share_groups` and `costs`. One process serves all turns of both sides, so it stays warm.
// Each line of standard input is a step, and gets one line of JSON. A queue's first step creates its clients.
//
//     SERVERS QUEUE CONSUMERS RECORDS_PER_POLL fill JOBS           adds jobs until so many are ready
//     SERVERS QUEUE CONSUMERS RECORDS_PER_POLL drain SECONDS       ends early when half of the jobs are done
//     SERVERS QUEUE CONSUMERS RECORDS_PER_POLL finish 0            ends when all jobs are done
//     SERVERS QUEUE CONSUMERS RECORDS_PER_POLL pace SECONDS RATE   times each job from its send to its poll
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class ShareLoad {
  private static final int JOB_BYTES = 100;
  private static final double PATIENCE_SECONDS = 120;

  private final String queue;
  private final int partitions;
  private final KafkaProducer<byte[], byte[]> producer;
  private final List<KafkaShareConsumer<byte[], byte[]>> consumers = new ArrayList<>();
  private final List<Long> latenciesNs = Collections.synchronizedList(new ArrayList<>());
  private final AtomicLong done = new AtomicLong();
  private long sent = 0;
  private volatile boolean isWorking;

  private ShareLoad(String servers, String queue, int count, int perPoll) {
    this.queue = queue;
    producer = new KafkaProducer<>(Map.of("bootstrap.servers", servers, "linger.ms", 0), new ByteArraySerializer(), new ByteArraySerializer());
    partitions = producer.partitionsFor(queue).size();
    final Map<String, Object> settings = Map.of("bootstrap.servers", servers, "group.id", queue, "max.poll.records", perPoll,
        "share.acquire.mode", perPoll == 1 ? "record_limit" : "batch_optimized");
    for (int i = 0; i < count; ++i) {
      final var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
      consumer.setAcknowledgementCommitCallback((offsets, error) -> {
        if (error != null) System.err.println(queue + ": an acknowledgement has failed: " + error);
      });
      consumer.subscribe(List.of(queue));
      consumers.add(consumer);
    }
  }

  private static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  private static boolean waitUntil(double seconds, BooleanSupplier condition) {
    final long beginNs = System.nanoTime();
    while (!condition.getAsBoolean() && System.nanoTime() - beginNs < seconds * 1e9) LockSupport.parkNanos(5_000_000);
    return condition.getAsBoolean();
  }

  private void waitForJobs(long count) {
    if (!waitUntil(PATIENCE_SECONDS, () -> done.get() >= count)) throw new IllegalStateException(queue + ": " + done + " of " + count + " jobs came");
  }

  // A job with the time 0 is not timed.
  private void send(long nowNs) {
    final byte[] value = ByteBuffer.allocate(JOB_BYTES).putLong(nowNs).array();
    producer.send(new ProducerRecord<>(queue, (int) (sent++ % partitions), null, value), (written, error) -> {
      if (error != null) fail(error);
    });
  }

  // Each poll accepts the jobs of the poll before it.
  private void work(KafkaShareConsumer<byte[], byte[]> consumer) {
    while (isWorking) {
      final var jobs = consumer.poll(Duration.ofMillis(100));
      for (var job : jobs) {
        final long sentNs = ByteBuffer.wrap(job.value()).getLong();
        if (sentNs != 0) latenciesNs.add(System.nanoTime() - sentNs);
      }
      done.addAndGet(jobs.count());
    }
    consumer.commitSync();
  }

  private String drain(double seconds) {
    final long half = (done.get() + sent) / 2;
    waitForJobs(done.get() + 1);
    final long beginNs = System.nanoTime(), before = done.get();
    waitUntil(seconds, () -> done.get() >= half);
    final long count = done.get() - before;
    return "{\"messages\":" + count + ",\"messages_per_second\":" + count * 1e9 / (System.nanoTime() - beginNs) + "}";
  }

  private String finish(long before) {
    waitForJobs(sent);
    return "{\"messages\":" + (done.get() - before) + "}";
  }

  private String pace(double seconds, double rate) {
    for (int i = 0; i < partitions; ++i) send(0);
    waitForJobs(sent);
    latenciesNs.clear();
    final long beginNs = System.nanoTime();
    for (long i = 0; i < seconds * rate; ++i) {
      LockSupport.parkNanos(beginNs + (long) (i * 1e9 / rate) - System.nanoTime());
      send(System.nanoTime());
    }
    waitForJobs(sent);
    Collections.sort(latenciesNs);
    return "{\"messages\":" + latenciesNs.size() + ",\"p99_ms\":" + latenciesNs.get(latenciesNs.size() * 99 / 100) / 1e6 + "}";
  }

  private String step(String[] words) throws InterruptedException {
    final double amount = Double.parseDouble(words[5]);
    if (words[4].equals("fill")) {
      while (sent - done.get() < amount) send(0);
      producer.flush();
      return "{}";
    }
    final long before = done.get();
    isWorking = true;
    final List<Thread> threads = consumers.stream().map(one -> new Thread(() -> work(one))).toList();
    threads.forEach(Thread::start);
    final String figures = switch (words[4]) {
      case "drain" -> drain(amount);
      case "finish" -> finish(before);
      default -> pace(amount, Double.parseDouble(words[6]));
    };
    isWorking = false;
    for (Thread thread : threads) thread.join();
    return figures;
  }

  public static void main(String[] arguments) throws InterruptedException {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    final Map<String, ShareLoad> loads = new HashMap<>();
    for (var lines = new Scanner(System.in); lines.hasNextLine();) {
      final String[] words = lines.nextLine().split(" ");
      System.out.println(loads.computeIfAbsent(words[0] + " " + words[1],
          key -> new ShareLoad(words[0], words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]))).step(words));
    }
  }
}
