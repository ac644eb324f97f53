"""DynamoDB on three loopback hosts."""
from clients import sdk
from harness.loopback import OWN_ADDRESSES, LoopbackTest

HOSTS = OWN_ADDRESSES[:3]


class HostedTest(LoopbackTest):
    def setUp(self):
        super().setUp()
        self.hexad("init", "--hosts", ",".join(HOSTS), "--serve", "dynamodb:shop")
        self.join(*HOSTS)
        self.assertIn("DynamoDB serves https://", self.hexad("up"))
        self.served = self.json("dynamodb", "shop")

    def client(self, host, path="shop", key=None, secret=None):
        return sdk(f"https://{host}:8000/{path}", verify=self.served["ca_file"],
                   aws_access_key_id=key or self.served["access_key_id"],
                   aws_secret_access_key=secret or self.served["secret_access_key"])
