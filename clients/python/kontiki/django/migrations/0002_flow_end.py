from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("kontiki", "0001_initial")]
    operations = [migrations.AddField("OutboxJob", "flow_end", models.BigIntegerField(null=True))]
