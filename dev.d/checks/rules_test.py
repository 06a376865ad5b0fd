#!/usr/bin/env python3
"""Tests the layers test and the style test: what they accept and what they reject."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))
import layers_test
import style_test

TABLE = "# comment\ncommon:\nrecords: common\nstorage: common records\nadmin: common\n"


class Layers(unittest.TestCase):
    def setUp(self):
        self.layers = layers_test.read_layers(TABLE)

    def check(self, name, text):
        return layers_test.check_file(name, text, self.layers)

    def test_lower_layer_and_own_folder_are_allowed(self):
        self.assertEqual(self.check("storage/log.cc",
                                    '#include "storage/log.h"\n#include "records/batch.h"\n'), [])

    def test_higher_layer_is_refused_with_its_line(self):
        self.assertIn("records/view.cc:2: records may not include storage",
                      self.check("records/view.cc", '\n#include "storage/log.h"\n')[0])

    def test_namespaces_follow_the_path(self):
        def check(namespace, body="void f();"):
            text = f"namespace barnabas::{namespace} {{\n{body}\n}}\n"
            return layers_test.check_namespaces("services/admin/scan/lines.h", text)

        self.assertEqual(check("services") + check("services::scan") + check("client", "class Cluster;"), [])
        self.assertEqual(len(check("client") + check("services::rest") + check("scan::services")), 3)

    def test_neighbour_is_refused(self):
        self.assertEqual(len(self.check("admin/server.cc", '  # include "storage/log.h"\n')), 1)

    def test_include_relative_to_the_file_is_refused(self):
        self.assertEqual(len(self.check("common/a.cc", '#include "a.h"\n#include "../common/b.h"\n')), 2)

    def test_inner_folders_include_only_the_neighbors_in_the_table(self):
        layers = layers_test.read_layers("broker:\nbroker/partition:\nbroker/fetch: broker/partition\n")
        text = '#include "broker/broker.h"\n#include "broker/fetch/plan.h"\n'
        self.assertEqual(layers_test.check_neighbours("broker/fetch/plan.cc", text, layers), [])
        self.assertEqual(len(layers_test.check_neighbours("broker/partition/log.cc", text, layers)), 1)
        self.assertEqual(layers_test.check_neighbours("broker/partition/tests/log_test.cc", text, layers), [])
        self.assertEqual(layers_test.check_neighbours("broker/broker.cc", text, layers), [])

    def test_inner_folder_can_be_a_layer_above_its_neighbors(self):
        layers = layers_test.read_layers("core:\nbroker: core\ncore/simulation: core broker\napps: broker\n")
        text = '#include "core/a.h"\n#include "broker/b.h"\n#include "core/simulation/c.h"\n'
        self.assertEqual(layers_test.check_file("core/simulation/c.cc", text, layers), [])
        self.assertEqual(layers_test.check_neighbours("core/simulation/c.cc", text, layers), [])
        self.assertEqual(len(layers_test.check_file("broker/b.cc", text, layers)), 1)
        self.assertEqual(len(layers_test.check_file("core/a.cc", text, layers)), 2)

    def test_heavy_header_does_not_leave_its_folder(self):
        files = {"admin/json.h": "#include <nlohmann/json.hpp>\n", "admin/a.h": '#include "admin/json.h"\n'}
        self.assertEqual(layers_test.check_reach(files), [])
        files["apps/main.cc"] = '#include "admin/a.h"\n'
        self.assertEqual(layers_test.check_reach(files),
                         ["apps/main.cc: admin/a.h brings nlohmann/json.hpp, which is heavy"])

    def test_parts_of_a_log_do_not_leave_storage(self):
        files = {"storage/log/log_parts.h": "", "storage/a.h": '#include "storage/log/log_parts.h"\n'}
        self.assertEqual(layers_test.check_reach(files), [])
        for header in ("storage/a.h", "storage/log/log_parts.h"):
            self.assertEqual(layers_test.check_reach({**files, "broker/b.cc": f'#include "{header}"\n'}),
                             [f"broker/b.cc: {header} brings storage/log/log_parts.h, which is private"])

    def test_request_is_built_in_one_place(self):
        built = "protocol::CreateTopicsRequest request;"
        files = {"client/admin/topics.cc": built, "tools/tests/a_test.cc": built, "broker/b.cc": built,
                 "tools/c.cc": "void show(const protocol::CreateTopicsRequest& request);"}
        self.assertEqual(layers_test.check_requests(files), [])
        for again in built, "using R = protocol::CreateTopicsRequest;", "f(protocol::CreateTopicsRequest())":
            self.assertEqual(len(layers_test.check_requests({**files, "services/d.cc": again})), 1, again)

    def test_table_with_a_circle_is_refused(self):
        self.assertEqual(layers_test.check_table(self.layers), [])
        self.assertEqual(len(layers_test.check_table(layers_test.read_layers("a: b\nb: a\n"))), 1)


class Style(unittest.TestCase):
    def test_limits_are_inclusive(self):
        self.assertEqual(style_test.check_text("a.cc", "x" * 110 + "\n"), [])
        self.assertEqual(len(style_test.check_text("a.cc", "x" * 111 + "\n")), 1)

    def test_banned_words_are_found_as_words(self):
        for word in style_test.BANNED_WORDS:
            self.assertEqual(len(style_test.check_text("a.py", f"# {word} later\n")), 1, word)
        self.assertEqual(style_test.check_text("a.py", "# 0x" + "X" * 4 + " METHODOLOGY\n"), [])

    def test_tabs_and_trailing_blanks_are_refused(self):
        self.assertEqual(len(style_test.check_text("a.sh", "\tx\ny \n")), 2)

    def test_locks_of_the_standard_library_are_only_for_tests(self):
        for name in ["std::mutex a;", "std::shared_lock b(a);", "std::condition_variable_any c;"]:
            self.assertEqual(len(style_test.check_text("broker/a.h", name + "\n")), 1, name)
            self.assertEqual(style_test.check_text("broker/tests/a.h", name + "\n"), [])
        self.assertEqual(style_test.check_text("broker/a.h", "MutexLock lock(m, std::adopt_lock);\n"), [])

    def test_coroutines_are_refused(self):
        for line in ["co_await next();", "co_yield 1;", "co_return;"]:
            self.assertEqual(len(style_test.check_text("proxy/a.cc", line + "\n")), 1, line)

    def test_folders_of_editors_and_builds_are_not_read(self):
        own = [Path(".ci/run"), Path("storage/a.cc")]
        with tempfile.TemporaryDirectory() as root:
            for name in [*own, ".vscode/a.txt", ".idea/a.txt", "cmake-build-debug/a.h", "out/CMakeCache.txt"]:
                Path(root, name).parent.mkdir()
                Path(root, name).touch()
            self.assertEqual(list(style_test.project_files(root)), own)

    def test_layers_need_a_readme(self):
        self.assertEqual(style_test.untold_folders({Path("storage/a.cc"), Path("storage/README.md")}), [])
        self.assertEqual(style_test.untold_folders({Path("storage/log/a.cc"), Path("storage/tests/b.cc")}),
                         [])
        self.assertEqual(len(style_test.untold_folders({Path("storage/a.cc")})), 1)


if __name__ == "__main__":
    unittest.main()
