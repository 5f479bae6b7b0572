from typing import Any

from django.db import migrations, models


def leave_room_for_claims(_apps: Any, editor: Any) -> None:
    """A claim rewrites its row. Within the same page, PostgreSQL does that without changing the indexes."""
    if editor.connection.vendor == "postgresql":
        editor.execute("ALTER TABLE kontiki_outbox SET (fillfactor = 45)")


class Migration(migrations.Migration):
    initial = True
    operations = [
        migrations.CreateModel(
            name="OutboxJob",
            fields=[
                ("id", models.BigAutoField(primary_key=True, serialize=False)),
                ("backend", models.CharField(max_length=100)),
                ("queue", models.CharField(max_length=249)),
                ("token", models.CharField(max_length=32)),
                ("job", models.TextField()),
                ("size", models.IntegerField()),
                ("run_after", models.DateTimeField(null=True)),
                ("claims", models.IntegerField(default=0)),
                ("claimed_by", models.BigIntegerField(default=0)),
                ("claimed_until", models.BigIntegerField(default=0)),
                ("error", models.TextField(default="")),
            ],
            options={
                "db_table": "kontiki_outbox",
                "default_permissions": (),
                "indexes": [models.Index(fields=["token"], name="kontiki_outbox_token")],
            },
        ),
        migrations.RunPython(leave_room_for_claims, migrations.RunPython.noop, hints={"model_name": "outboxjob"}),
    ]
