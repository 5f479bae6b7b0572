package example;

import java.io.FileReader;
import java.util.HashMap;
import java.util.Properties;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** Spark's structured streaming copies the topic "readings": into files exactly once, and into a topic at least once. */
public class Readings {
    public static void main(String[] arguments) throws Exception {
        var client = new Properties();
        client.load(new FileReader("client.properties"));
        var kafka = new HashMap<String, String>();
        client.forEach((name, value) -> kafka.put("kafka." + name, value.toString()));

        var spark = SparkSession.builder().getOrCreate();
        var readings = spark.readStream().format("kafka").options(kafka)
            .option("subscribe", "readings").option("startingOffsets", "earliest").option("maxOffsetsPerTrigger", 100)
            .load().selectExpr("CAST(value AS STRING)");
        var eachSecond = Trigger.ProcessingTime("1 second");
        readings.writeStream().format("text").trigger(eachSecond)
            .option("checkpointLocation", "checkpoints/files").start("archive");
        readings.writeStream().format("kafka").options(kafka).option("topic", "readings-copy").trigger(eachSecond)
            .option("checkpointLocation", "checkpoints/topic").start();
        spark.streams().awaitAnyTermination();
    }
}
