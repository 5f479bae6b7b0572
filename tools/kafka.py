#!/usr/bin/env python3
"""Apache Kafka itself, for the tests and benchmarks that run it beside Kontiki: its Java client, its broker, its tools.

    java -cp "$(tools/kafka.py)" org.apache.kafka.tools.ConfigCommand --help     the class path; installs Kafka if need be

Kafka comes from its makers' packages on Maven Central (downloads.py). KAFKA_VERSION is `newest` (the default), `old`, or a
number. KAFKA_HOME picks an unpacked Kafka of kafka.apache.org instead.
"""
import functools
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from downloads import JAVA_RELEASE, QUICK_JVM, NotInstalled, cached, jars

NEWEST = "4.4.0"
OLD = "3.9.2"  # the last line that many users still run
LOGGER = ("org.slf4j:slf4j-api:2.0.20", "org.slf4j:slf4j-simple:2.0.20")
LOG_SETTINGS = "org.slf4j.simpleLogger.defaultLogLevel=warn\norg.slf4j.simpleLogger.showDateTime=true\n"
# For a measured broker, as Kafka's own start script has it; its heap is 1 GB.
JVM = ["-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
       "-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15", "-Djava.awt.headless=true"]
FORMAT_SECONDS = 180
CLUSTER_ID = "S29udGlraS1iZXNpZGUtaQ"  # any 16 bytes in base64
SERVER = """\
process.roles=broker,controller
node.id={node}
controller.quorum.voters={voters}
listeners=PLAINTEXT://{address},CONTROLLER://{controller}
advertised.listeners=PLAINTEXT://{address}
controller.listener.names=CONTROLLER
log.dirs={folder}/data-{node}
offsets.topic.replication.factor={count}
transaction.state.log.replication.factor={count}
share.coordinator.state.topic.replication.factor={count}
"""
# Later lines win. Clients of the first listener need no login, and may do everything.
WITH_LOGINS = """\
listeners=PLAINTEXT://{address},LOGIN://{login},CONTROLLER://{controller}
advertised.listeners=PLAINTEXT://{address},LOGIN://{login}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
"""


@functools.cache
def java_release():
    """The first number in the version of the `java` on the PATH."""
    done = subprocess.run(["java", "-version"], capture_output=True, text=True, check=False)
    found = re.search(r'version "(\d+)', done.stderr)
    return int(found[1]) if found else 0


def why_missing():
    """Why Kafka cannot be run here; empty if it can, perhaps after an installation."""
    if shutil.which("java") is None:
        return "java is not installed (./setup.sh clients or ./setup.sh bench)"
    if java_release() < JAVA_RELEASE:
        return f"{shutil.which('java')} is not Java {JAVA_RELEASE} or later. Put such a JDK first on the PATH"
    home = os.environ.get("KAFKA_HOME")
    if home:
        found = list(Path(home).glob("libs/kafka-clients-*.jar"))
        return "" if found else f"KAFKA_HOME={home} has no libs/kafka-clients-*.jar"
    return "" if shutil.which("mvn") else "Maven is not installed (./setup.sh clients or ./setup.sh bench)"


def logger_settings():
    """A folder for the class path. With it, LOGGER writes only warnings and errors, to standard error."""
    return cached("logger", LOG_SETTINGS, lambda folder: (folder / "simplelogger.properties").write_text(LOG_SETTINGS))


def class_path(version=None):
    """What `java -cp` takes. A `version` wins over the environment."""
    why = why_missing()
    if why:
        raise NotInstalled(f"Kafka cannot be run: {why}")
    if not version and os.environ.get("KAFKA_HOME"):
        return f"{os.environ['KAFKA_HOME']}/libs/*"
    version = version or os.environ.get("KAFKA_VERSION") or NEWEST
    version = {"newest": NEWEST, "old": OLD}.get(version, version)
    parts = (f"org.apache.kafka:{part}:{version}" for part in ("kafka_2.13", "kafka-tools", "kafka-streams"))
    return f"{logger_settings()}:{jars(f'kafka-{version}', *parts, *LOGGER)}"


def installed_version():
    """The version of class_path()."""
    libs = Path(class_path().split(":")[-1]).parent
    return next(libs.glob("kafka-clients-*.jar")).stem.removeprefix("kafka-clients-")


def prepare_servers(folder, addresses, controllers, heap="1G", jvm=QUICK_JVM, logins=(), version=None, **settings):
    """The commands that start a cluster with these addresses (host:port), one for each broker; its data goes into `folder`.

    `logins` has a further address for each broker, at which clients need SASL and ACLs.
    Settings are Kafka's, with _ for a dot; others than those that say who is where have Kafka's defaults.
    """
    classes = ["-cp", class_path(version)]
    voters = ",".join(f"{node}@{controller}" for node, controller in enumerate(controllers, 1))
    commands = []
    for node, (address, controller) in enumerate(zip(addresses, controllers), 1):
        file = Path(folder) / f"server-{node}.properties"
        file.write_text(SERVER.format(node=node, voters=voters, address=address, controller=controller, folder=folder,
                                      count=len(addresses))
                        + (WITH_LOGINS.format(address=address, controller=controller, login=logins[node - 1]) if logins else "")
                        + "".join(f"{key.replace('_', '.')}={value}\n" for key, value in settings.items()))
        words = ["java", *QUICK_JVM, *classes, "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", str(file)]
        done = subprocess.run(words, capture_output=True, text=True, timeout=FORMAT_SECONDS, check=False)
        if done.returncode != 0:
            raise NotInstalled(f"Kafka could not format its folder:\n{(done.stdout + done.stderr)[-2000:]}")
        commands.append(["java", f"-Xms{heap}", f"-Xmx{heap}", *jvm, *classes, "kafka.Kafka", str(file)])
    return commands


if __name__ == "__main__":
    try:
        print(class_path())
    except NotInstalled as error:
        sys.exit(f"kafka.py: {error}")
