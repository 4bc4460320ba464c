// Adds a user to Sealgate, then lists the users with that address. Requires Node 18 and a token with the scope "people".
//   SEALGATE_URL=https://gateway.example.org:8443 SEALGATE_TOKEN=sgt_… node api-client.mjs jo@example.org "Jo Doe"
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const ATTEMPTS = 5;

async function call(procedure, input) {
  const headers = {
    authorization: `Bearer ${process.env.SEALGATE_TOKEN}`,
    'content-type': 'application/json',
    'idempotency-key': randomUUID(), // Reused for every retry, so the change is applied only once.
  };
  for (let attempt = 1; ; attempt++) {
    const { status, body } = await fetch(`${process.env.SEALGATE_URL}/api/v1/${procedure}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(input),
    })
      .then(async (response) => ({ status: response.status, body: await response.json() }))
      .catch((error) => ({
        status: 503,
        body: { detail: `${error.message}.`, remedy: 'Check SEALGATE_URL.' },
      }));
    if (status === 200) return body;
    const isRetryable = status === 503 || status === 429 || body.code === 'under-way';
    if (!isRetryable || attempt === ATTEMPTS) throw new Error(`${body.detail} ${body.remedy}`);
    await sleep(attempt * 1000);
  }
}

const [address, name] = process.argv.slice(2);
await call('people/enroll', { address, name, reason: 'new colleague' });
const { rows } = await call('people/list', { search: address });
for (const person of rows) console.log(`${person.name} <${person.address}>`);
