"""OpenTofu and its AWS provider, from conda-forge, manage the tables of shop.tf. It runs with HEXAD_LONG."""
import os
import pathlib
import shutil
import sys

from harness import LONG, engines, main, run
from notation import TablesTest


class OpenTofu(TablesTest):
    def tofu(self, *words):
        environment = os.environ | {"TF_VAR_url": self.url, "HOME": str(self.scratch), "TF_CLI_CONFIG_FILE": os.devnull}
        return run(engines.programs("opentofu") / "tofu", *words, "-no-color", "-input=false", cwd=self.scratch,
                   env=environment, timeout=600)

    def test_apply_change_and_destroy(self):
        shutil.copy(pathlib.Path(__file__).with_name("shop.tf"), self.scratch)
        [provider] = engines.programs("opentofu").parent.rglob("terraform-provider-aws_v*")
        mirror = self.scratch / "mirror/mirror.test/hashicorp/aws" / provider.parents[1].name
        mirror.mkdir(parents=True)
        (mirror / provider.parent.name).symlink_to(provider.parent)
        self.tofu("init", "-plugin-dir=mirror")
        self.hexad("dynamodb", "shop", "--encrypted-disks")
        for changed, summary, days in ("false", "2 added, 0 changed", 7), ("true", "0 added, 2 changed", 35):
            self.assertIn(summary, self.tofu("apply", "-auto-approve", f"-var=changed={changed}"))
            self.assertIn("No changes", self.tofu("plan", f"-var=changed={changed}"))
            self.assertEqual(self.json("volume", "retain", "shop")["retention_window_ms"], days * 86_400_000)
        self.tofu("destroy", "-auto-approve", "-var=changed=true")
        self.assertEqual(self.call("ListTables"), {"TableNames": []})


if __name__ == "__main__":
    if not LONG:
        print("opentofu_test.py: Skipped\nit runs with --long\n[  SKIPPED ] OpenTofu.NeedsLong (0 ms)")
        sys.exit(0)
    engines.install_or_skip("opentofu")
    main(private_network=True)
