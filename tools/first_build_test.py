"""`make run` fits the machine's memory, and refuses a system or tools that are too old before it installs anything."""
import os
import shutil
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

    def set_up_on(self, release="ID=debian", gcc="16.2.0", cmake="4.4.4", conda=None):
        """PATH has only the plain commands that the scripts need, so it has no conda but the given one."""
        commands = {"dpkg-query": "echo installed", "g++": f"echo {gcc}", "cmake": f"echo cmake version {cmake}",
                    **({"conda": conda} if conda else {})}
        scripts = {name: f"#!/bin/sh\n{text}" for name, text in commands.items()}
        folder = self.folder_with({"os-release": release, **scripts})
        for name in "bash dirname uname grep sort mkdir flock rm cat chmod mv ln".split():
            (folder / name).symlink_to(shutil.which(name))
        self.fetched = folder / ".cache/kontiki/toolchain/bin"
        return subprocess.run([ROOT / "setup.sh", "build"], capture_output=True, text=True, check=False,
                              env={"PATH": str(folder), "HOME": str(folder), "OS_RELEASE": f"{folder}/os-release"})

    def test_old_tools_are_named_with_the_ways_to_get_new_ones(self):
        for tools, needed in (({"gcc": "12.2.0"}, "GCC 16 (as g++)."), ({"cmake": "4.3.9"}, "CMake 4.4."),
                              ({"gcc": "", "cmake": "3.25.1"}, "GCC 16 (as g++) and CMake 4.4.")):
            done = self.set_up_on(**tools)
            self.assertEqual(done.returncode, 1, tools)
            self.assertIn(f"Kontiki needs {needed}", done.stderr)
            self.assertIn("micromamba or conda", done.stderr)
        self.assertEqual(self.set_up_on(gcc="17.1.0", cmake="4.10.0").returncode, 0)

    def test_conda_fetches_only_the_missing_tool(self):
        done = self.set_up_on(gcc="12.2.0", conda='echo "$@"')
        self.assertEqual((done.returncode, os.listdir(self.fetched)), (0, ["g++"]))
        self.assertRegex(done.stderr, r"--channel conda-forge .* gxx_impl_linux-\w+=16")

    def test_a_failed_download_leaves_no_compiler(self):
        done = self.set_up_on(gcc="12.2.0", conda="exit 1")
        self.assertEqual((done.returncode, os.listdir(self.fetched)), (1, []))
        self.assertIn("conda could not fetch GCC 16", done.stderr)

    def test_an_old_system_is_sent_to_the_dockerfile(self):
        for release in 'ID=ubuntu\nVERSION_ID="22.04"', 'ID=debian\nVERSION_ID="11"', "ID=pop\nUBUNTU_CODENAME=jammy":
            done = self.set_up_on(release)
            self.assertEqual(done.returncode, 1, release)
            self.assertRegex(done.stderr, "too old.*Dockerfile")

    def test_a_new_system_passes(self):
        for release in 'ID=ubuntu\nVERSION_ID="24.04"', 'ID=debian\nVERSION_ID="12"', "ID=debian":
            self.assertEqual(self.set_up_on(release).returncode, 0, release)
