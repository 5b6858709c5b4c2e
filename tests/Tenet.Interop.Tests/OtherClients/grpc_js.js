// Calls of @grpc/grpc-js over one connection: keys, a large value, a watch, a cancelled call, a deadline, metadata. One line for each step.
const grpc = require(process.argv[2]);
const [target, ca] = process.argv.slice(3);
const credentials = ca ? grpc.credentials.createSsl(require('fs').readFileSync(ca)) : grpc.credentials.createInsecure();
// Node.js refuses an IP address as the server name (SNI), and grpc-js would send it.
const client = new grpc.Client(target, credentials, ca ? { 'grpc.ssl_target_name_override': 'localhost' } : {});
const same = (bytes) => bytes;
const say = (step, result) => console.log(`${step}: ${result}`);

// Messages by hand: fields of bytes, numbers below 2^21.
const number = (n) => (n < 128 ? [n] : [(n & 127) | 128, ...number(n >> 7)]);
const field = (id, bytes) => Buffer.concat([Buffer.from([(id << 3) | 2, ...number(bytes.length)]), Buffer.from(bytes)]);
const put = (key, value) => Buffer.concat([field(1, key), field(2, value)]);

const call = (method, message, metadata = new grpc.Metadata(), options = {}) =>
  new Promise((resolve) => client.makeUnaryRequest(method, same, same, message, metadata, options, (failure, answer) => resolve(failure ? `status ${failure.code}` : answer)));

(async () => {
  const large = Buffer.alloc(1 << 20, 'v');
  say('put', (await call('/etcdserverpb.KV/Put', put('js', large))).length > 0);
  say('range', (await call('/etcdserverpb.KV/Range', field(1, 'js'))).includes(large));
  say('many', (await Promise.all(Array.from({ length: 200 }, () => call('/etcdserverpb.KV/Range', field(1, 'js'))))).every((answer) => answer.includes(large)));

  const metadata = new grpc.Metadata();
  metadata.add('x-bin', Buffer.from([1]));
  metadata.add('x-bin', Buffer.from([2]));
  metadata.add('long', 'm'.repeat(50000));
  say('metadata', (await call('/etcdserverpb.KV/Range', field(1, 'none'), metadata)).length > 0);
  say('unknown', await call('/etcdserverpb.KV/Nothing', Buffer.alloc(0)));

  const watch = client.makeBidiStreamRequest('/etcdserverpb.Watch/Watch', same, same);
  const ended = new Promise((resolve) => watch.on('error', (failure) => resolve(failure.code)));
  const event = new Promise((resolve) => watch.on('data', async (answer) => {
    if (answer.includes('w-value')) resolve(true);
    else await call('/etcdserverpb.KV/Put', put('w', 'w-value'));
  }));
  watch.write(field(1, field(1, 'w')));
  say('event', await event);
  watch.cancel();
  say('cancelled', await ended);

  const late = client.makeBidiStreamRequest('/etcdserverpb.Watch/Watch', same, same, new grpc.Metadata(), { deadline: Date.now() + 300 });
  late.on('data', () => {});
  // Its own clock or the server's, whichever is first.
  say('deadline', [1, 4].includes(await new Promise((resolve) => late.on('error', (failure) => resolve(failure.code)))));
  say('after all', (await call('/etcdserverpb.KV/Range', field(1, 'none'))).length > 0);
  client.close();
})();
