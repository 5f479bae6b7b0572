"""Clients of SQS, for the tests. Amazon's clients look for Amazon's hosts and for a metadata service unless they are
told otherwise, so each gets its endpoint, its region and its keys, and runs where there is only a loopback."""
import http.client
import json
import os
import subprocess
import sys
import unittest

import boto3
import botocore.config
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

from _cluster import HANG_SECONDS

REGION = "us-east-1"
ANY_KEY = {"id": "any", "secret": "any"}
INSIDE = "SQS_TEST_IN_OWN_NETWORK"
OFFLINE = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.devnull,
           "AWS_SHARED_CREDENTIALS_FILE": os.devnull}


def main_in_own_network():
    """Runs the tests of the script in a network namespace of its own."""
    if os.environ.get(INSIDE):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        unittest.main(module="__main__")
    kept = {name: value for name, value in os.environ.items()
            if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
    words = ["unshare", "--net", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    probe = subprocess.run([*words, "true"], capture_output=True, text=True, check=False)
    if probe.returncode != 0:
        print(f"SKIPPED, nothing was tested: no network namespace can be made here: {probe.stderr.strip()}")
        sys.exit(77)
    os.execvpe(words[0], [*words, sys.executable, "-B", *sys.argv], {**kept, **OFFLINE, INSIDE: "1"})


def boto(broker, key=ANY_KEY, tries=1):
    """boto3 itself. It checks no parameter, so that the broker has to."""
    assert os.environ.get(INSIDE), "end the script with main_in_own_network()"
    config = botocore.config.Config(retries={"total_max_attempts": tries}, parameter_validation=False)
    return boto3.client("sqs", endpoint_url=f"http://{broker.http}", region_name=REGION, config=config,
                        aws_access_key_id=key["id"], aws_secret_access_key=key["secret"])


def arn(name):
    return f"arn:aws:sqs:{REGION}:000000000000:{name}"


class SqsError(Exception):
    def __init__(self, status, answer, headers):
        super().__init__(f"status {status}: {answer}")
        self.status, self.headers = status, headers
        self.name = answer["__type"].removeprefix("com.amazonaws.sqs#")


class JsonSqs:
    """The JSON encoding, which the boto3 of Debian 12 does not speak. botocore only signs."""

    def __init__(self, address, key=ANY_KEY):
        self.address = address
        self.signer = SigV4Auth(Credentials(key["id"], key["secret"]), "sqs", REGION)

    def signed(self, action, body):
        request = AWSRequest("POST", f"http://{self.address}/", data=body, headers={
            "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}"})
        self.signer.add_auth(request)
        return dict(request.headers)

    def post(self, body, headers):
        connection = http.client.HTTPConnection(self.address, timeout=HANG_SECONDS)
        try:
            connection.request("POST", "/", body, headers)
            answer = connection.getresponse()
            parsed = json.loads(answer.read())
        finally:
            connection.close()
        if answer.status != 200:
            raise SqsError(answer.status, parsed, answer.headers)
        return parsed

    def __call__(self, action, **arguments):
        body = json.dumps(arguments).encode()
        return self.post(body, self.signed(action, body))
