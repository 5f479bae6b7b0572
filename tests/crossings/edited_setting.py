"""A Kafka tool changes one setting by replacing all of them, in each way that Kafka UI has. Every topic and group keeps
Kontiki's settings, and the messages that are under way arrive. A tiered topic refuses the edit, as in Kafka."""
import unittest

from _table import Column  # first: it finds the helpers of tests/process
from _edits import GROUP, TOPIC, Tool

OWN = ("queue.", "sqs.", "delivery.", "errors.", "retention.finished", "retention.unfinished", "key.",
       "remote.", "local.")


class EditedSetting(Column):
    told = {"tiered"}

    def cell(self, way):
        tool = Tool(self.nodes[0])

        def own(kind, name):
            return {one: value for one, value in tool.describe(kind, name)[0].items() if one.startswith(OWN)}
        way.create()
        way.pass_on("before")
        way.begin(way.records("during"))
        edited = [(TOPIC, topic, {"max.message.bytes": "2000000"}) for topic in way.topics]
        edited.append((GROUP, way.group, {"share.record.lock.duration.ms": "600000"}))
        for edit in tool.replace_by_form, tool.change_by_form:
            for kind, name, setting in edited:
                before = own(kind, name)
                refusal = edit(kind, name, setting)
                self.assertEqual(refusal is not None, way.is_tiered and kind == TOPIC, refusal)
                way.is_told |= refusal is not None
                self.assertEqual(own(kind, name), before)
        way.write(way.records("after"))
        way.verify()

    def test_a_tool_edits_a_setting(self):
        self.start()
        self.cross(self.cell)


if __name__ == "__main__":
    unittest.main()
