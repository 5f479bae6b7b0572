"""Checks kontiki/nest with the version of NestJS that is in the test's folder."""
import signal

from . import HERE, Program


def check_lifecycle(test):
    test.save("nest.mjs", (HERE / "nest.mjs").read_text())
    hang, deploy, web, typo = (Program(test, "node", "nest.mjs", test.url, way)
                               for way in ("hang", "deploy", "web", "typo"))
    test.assertEqual(deploy.ends(-signal.SIGTERM).said(), ["open", "scoped 1", "scoped 2", "finished deploy", "closed"])
    test.assertEqual(test.http.get("/api/queues/deploy/job?partition=0&offset=2")["outcome"], "accepted")
    test.assertEqual(web.ends().said(), ["open"])
    test.assertIn('registerQueue("tpyo")', typo.ends(1).log())
    test.save("nest_scopes.mjs", (HERE / "nest_scopes.mjs").read_text())
    Program(test, "node", "nest_scopes.mjs", test.url).ends()
    test.save("nest_rules.mjs", (HERE / "nest_rules.mjs").read_text())
    Program(test, "node", "nest_rules.mjs", test.url).ends(-signal.SIGTERM)
    test.assertIn("WorkerStuck", hang.ends(1).log())
