// Preloaded into dynalite, which has no option to sync its writes.
const { createRequire } = require("node:module");

const level = createRequire(process.argv[1])("leveldown").prototype;
const { _put: put, _del: del, _batch: batch } = level;
const synced = (options) => ({ ...options, sync: true });

Object.assign(level, {
  _put(key, value, options, done) { return put.call(this, key, value, synced(options), done); },
  _del(key, options, done) { return del.call(this, key, synced(options), done); },
  _batch(writes, options, done) { return batch.call(this, writes, synced(options), done); },
});
