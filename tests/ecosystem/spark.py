"""Spark's structured streaming restarts from its checkpoint, and survives the death of a broker."""
import json
import unittest
from pathlib import Path

from _programs import OnKafka, ProgramTest, compiled, version
from downloads import jars

# In place of spark-submit.
OPTIONS = ("--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "-Dspark.master=local[2]", "-Dspark.ui.enabled=false",
           "-Dspark.log.level=WARN")
READINGS = [str(number) for number in range(700)]


class Spark(ProgramTest):
    def start_job(self):
        libraries = jars("spark", *(f"org.apache.spark:spark-{part}_2.13:{version('Spark')}"
                                    for part in ("sql", "sql-kafka-0-10")))
        self.start("job", "env", "SPARK_LOCAL_IP=127.0.0.1",
                   *compiled("Readings", libraries, *OPTIONS, f"-Djava.io.tmpdir={self.home}"))

    def archived(self):
        """The lines of the files that Spark's own log names as committed."""
        names = {Path(json.loads(entry)["path"]).name for log in self.home.glob("archive/_spark_metadata/[0-9]*")
                 for entry in log.read_text().splitlines()[1:]}
        return [line for name in names for line in (self.home / "archive" / name).read_text().splitlines()]

    def wait_archived(self, count):
        self.wait(f"{count} readings are archived", lambda: len(self.archived()) >= count)

    def test_each_reading_is_archived_once(self):
        self.paste("Spark")
        self.write("readings", READINGS[:400])
        self.start_job()
        self.wait_archived(150)
        self.kill("job")
        self.write("readings", READINGS[400:450])
        self.start_job()
        self.wait_archived(450)
        self.write("readings", READINGS[450:])
        self.kill_leader("readings")
        self.wait_archived(len(READINGS))
        self.wait("all is copied", lambda: set(self.wait_for_values("readings-copy", len(READINGS))) == set(READINGS))
        self.assertCountEqual(self.archived(), READINGS)


class SparkOnKafka(OnKafka, Spark):
    pass


if __name__ == "__main__":
    unittest.main()
