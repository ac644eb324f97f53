"""The behaviour that AWS documents for DynamoDB. Errors are compared by type, and by the phrases that clients read."""
from harness import main
from item_cases import ItemCases
from model_cases import ModelCases
from notation import TablesTest
from range_cases import RangeCases
from settings_cases import SettingsCases
from statement_cases import StatementCases
from table_cases import TableCases


class ApiTest(ItemCases, RangeCases, SettingsCases, StatementCases, TableCases, ModelCases, TablesTest):
    def test_documented_behaviour(self):
        for check in self.checks():
            with self.subTest(check.__name__):
                check()


if __name__ == "__main__":
    main()
