// ElectroDB and dynamoose, which read the messages of errors. Usage: node library_session.js URL
'use strict';
const assert = require('node:assert/strict');
const {DynamoDB} = require('@aws-sdk/client-dynamodb');
const dynamoose = require('dynamoose');
const {Entity} = require('electrodb');

const client = new DynamoDB({
  endpoint: process.argv[2], region: 'eu-west-1', credentials: {accessKeyId: 'dummy', secretAccessKey: 'dummy'},
});

async function useDynamoose() {
  dynamoose.aws.ddb.set(client);
  const schema = new dynamoose.Schema({pk: String, sk: {type: String, rangeKey: true}, count: Number});
  const Counter = dynamoose.model('library', schema, {throughput: 'ON_DEMAND', waitForActive: true});
  await Counter.create({pk: 'visits', sk: 'monday', count: 1});
  await assert.rejects(Counter.create({pk: 'visits', sk: 'monday'}), {message: 'The conditional request failed'});
  assert.equal((await Counter.update({pk: 'visits', sk: 'monday'}, {$ADD: {count: 2}})).count, 3);
  assert.equal((await Counter.query('pk').eq('visits').exec()).count, 1);
}

async function useElectroDb() {
  const Order = new Entity({
    model: {entity: 'order', version: '1', service: 'shop'},
    attributes: {customer: {type: 'string'}, day: {type: 'string'}, total: {type: 'number'}},
    indexes: {byCustomer: {pk: {field: 'pk', composite: ['customer']}, sk: {field: 'sk', composite: ['day']}}},
  }, {client, table: 'library'});
  const key = {customer: 'ada', day: 'monday'};
  await assert.rejects(Order.patch(key).set({total: 1}).go(), /"The conditional request failed"/);
  await Order.create({...key, total: 5}).go();
  await Order.patch(key).add({total: 2}).go();
  assert.deepEqual((await Order.query.byCustomer({customer: 'ada'}).go()).data, [{...key, total: 7}]);
}

useDynamoose().then(useElectroDb).finally(() => client.destroy());
