"""The table of the outbox."""
# mypy: disable-error-code="var-annotated"
from django.db import models


class OutboxJob(models.Model):
    """A job that is committed, and that may not be in its queue yet."""

    id = models.BigAutoField(primary_key=True)
    backend = models.CharField(max_length=100)
    queue = models.CharField(max_length=249)
    # It is the job's id, or a digest of an id that the caller has chosen.
    token = models.CharField(max_length=32)
    job = models.TextField()  # its JSON for the route `add`, without the delay
    size = models.IntegerField()  # of `job`
    run_after = models.DateTimeField(null=True)
    flow_end = models.BigIntegerField(null=True)  # each row of a flow has the id of its last row
    claims = models.IntegerField(default=0)  # a relay commits its claim before it sends the job
    claimed_by = models.BigIntegerField(default=0)
    claimed_until = models.BigIntegerField(default=0)  # in seconds since 1970
    error = models.TextField(default="")  # the broker's last refusal

    class Meta:
        db_table = "kontiki_outbox"
        default_permissions = ()
        indexes = [models.Index(fields=["token"], name="kontiki_outbox_token")]
