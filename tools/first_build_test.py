"""`make run` fits the machine's memory, and refuses a system that is too old before it installs anything."""
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
GB = 10**9


class FirstBuild(unittest.TestCase):
    def folder_with(self, files):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(f"{text}\n")
            (folder / name).chmod(0o755)
        return folder

    def compilers(self, cores, gigabytes, limits=None):
        root = self.folder_with({"proc/meminfo": f"MemTotal: {gigabytes * 10**6} kB", "proc/self/cgroup": "0::/a/b",
                                 **{f"sys/fs/cgroup/{name}": limit for name, limit in (limits or {}).items()}})
        return int(subprocess.check_output([ROOT / "tools/compilers.sh", root],
                                           env={"PATH": os.environ["PATH"], "OMP_NUM_THREADS": str(cores)}))

    def test_cores_and_memory_bound_the_compilers(self):
        self.assertEqual([self.compilers(2, 24), self.compilers(16, 16), self.compilers(4, 1)], [2, 6, 1])

    def test_a_control_group_bounds_them(self):
        for name in "memory.max", "a/memory.max", "memory/memory.limit_in_bytes":
            self.assertEqual(self.compilers(16, 64, {"a/b/memory.max": "max", name: 8 * GB}), 3, name)

    def before_build(self, checkout, jobs="2", **environment):
        return subprocess.run([ROOT / "tools/before_build.sh", "build", jobs], cwd=checkout, capture_output=True,
                              text=True, check=False, env={"PATH": os.environ["PATH"], **environment})

    def test_only_a_moved_checkout_is_configured_anew(self):
        checkout = self.folder_with({"build/CMakeCache.txt": ""})
        cache = checkout / "build/CMakeCache.txt"
        for home, stays in ((checkout, True), (checkout / "build", False), (checkout / "gone", False)):
            cache.write_text(f"CMAKE_HOME_DIRECTORY:INTERNAL={home}\n")
            self.assertEqual((self.before_build(checkout).returncode, cache.exists()), (0, stays), home)

    def test_wrong_jobs_are_refused_and_an_unused_compiler_is_named(self):
        checkout = self.folder_with({})
        for jobs in "0", "-1", "abc":
            self.assertEqual(self.before_build(checkout, jobs).returncode, 2, jobs)
        self.assertIn("CXX has no effect", self.before_build(checkout, CXX="g++-99").stderr)

    def set_up_on(self, release):
        folder = self.folder_with({"os-release": release, "dpkg-query": "#!/bin/sh\necho installed"})
        return subprocess.run([ROOT / "setup.sh", "build"], capture_output=True, text=True, check=False,
                              env={"PATH": f"{folder}:{os.environ['PATH']}", "OS_RELEASE": f"{folder}/os-release"})

    def test_an_old_system_is_sent_to_the_dockerfile(self):
        for release in 'ID=ubuntu\nVERSION_ID="22.04"', 'ID=debian\nVERSION_ID="11"', "ID=pop\nUBUNTU_CODENAME=jammy":
            done = self.set_up_on(release)
            self.assertEqual(done.returncode, 1, release)
            self.assertRegex(done.stderr, "too old.*Dockerfile")

    def test_a_new_system_passes(self):
        for release in 'ID=ubuntu\nVERSION_ID="24.04"', 'ID=debian\nVERSION_ID="12"', "ID=debian":
            self.assertEqual(self.set_up_on(release).returncode, 0, release)
