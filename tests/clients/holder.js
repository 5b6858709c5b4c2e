// Node's etcd3 as a client of tokens.sh. It prints each failure, even one from which the library recovers.
const { createInterface } = require('node:readline');
const { Etcd3 } = require('etcd3');

async function hold(url, leaseSeconds) {
  const client = new Etcd3({ hosts: url, auth: { username: 'app', password: 'secret' } });
  const report = error => console.error(error.message);
  await client.lease(leaseSeconds).on('keepaliveFailed', report).on('lost', report).put('/app/held/node').value('yes');
  for await (const line of createInterface({ input: process.stdin })) {
    client.watch().key(line.split(' ')[1]).startRevision('1').watcher()
      .on('put', ({ key, value }) => console.log(`PUT\n${key}\n${value}`))
      .on('disconnected', report)
      .on('error', report);
  }
}

hold(process.argv[2], Number(process.argv[3]));
