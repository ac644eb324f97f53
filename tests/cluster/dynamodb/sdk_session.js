// What an application does with AWS's JavaScript SDK. dynalite_test.py runs it with the volume's URL.
'use strict';
const assert = require('node:assert/strict');
const { DynamoDB, paginateQuery, waitUntilTableExists } = require('@aws-sdk/client-dynamodb');

const endpoint = process.argv[2];
assert.equal(new URL(endpoint).hostname, '127.0.0.1');
const client = new DynamoDB({
  endpoint, region: 'eu-west-1', credentials: { accessKeyId: 'dummy', secretAccessKey: 'dummy' },
});
const TableName = 'orders';
const key = (n) => ({ p: { S: 'Zoë' }, r: { N: `${n}` } });
const items = Array.from({ length: 12 }, (_, n) => ({ ...key(n), b: { B: Uint8Array.of(0, n, 255) } }));

async function createTable() {
  const { TableDescription } = await client.createTable({
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    KeySchema: [{ AttributeName: 'p', KeyType: 'HASH' }, { AttributeName: 'r', KeyType: 'RANGE' }],
    AttributeDefinitions: [{ AttributeName: 'p', AttributeType: 'S' }, { AttributeName: 'r', AttributeType: 'N' }],
  });
  assert.match(TableDescription.TableArn, /^arn:aws:dynamodb:eu-west-1:\d{12}:table\/orders$/);
  assert.ok(Math.abs(TableDescription.CreationDateTime - Date.now()) < 120_000);
  await waitUntilTableExists({ client, maxWaitTime: 30 }, { TableName });
}

async function writeAndQuery() {
  await Promise.all(items.map((Item) => client.putItem({ TableName, Item })));
  const query = { TableName, KeyConditionExpression: 'p = :p', ExpressionAttributeValues: { ':p': key(0).p } };
  const found = [];
  for await (const page of paginateQuery({ client, pageSize: 5 }, query)) found.push(...page.Items);
  assert.deepEqual(found, items);
}

async function handleErrors() {
  const Put = {
    TableName, Item: key(0), ConditionExpression: 'attribute_not_exists(p)',
    ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
  };
  await assert.rejects(client.putItem(Put), { name: 'ConditionalCheckFailedException', Item: items[0] });
  const TransactItems = [{ Delete: { TableName, Key: key(1) } }, { Put }];
  const cancelled = await client.transactWriteItems({ TransactItems }).catch((error) => error);
  assert.deepEqual(cancelled.CancellationReasons.map((reason) => reason.Code), ['None', 'ConditionalCheckFailed']);
  await client.deleteItem({ TableName, Key: key(0) });
  await client.transactWriteItems({ TransactItems });
  assert.equal((await client.getItem({ TableName, Key: key(1) })).Item, undefined);
  await client.deleteTable({ TableName });
  await assert.rejects(client.scan({ TableName }), { name: 'ResourceNotFoundException' });
}

createTable().then(writeAndQuery).then(handleErrors).finally(() => client.destroy());
