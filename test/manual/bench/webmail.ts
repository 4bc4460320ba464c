/**
 * The webmail benchmark: the rate of durable delivery into 10,000 mailboxes on an installed webmail server, and the
 * growth of its memory meanwhile. The gateway uses its usual number of connections for one destination.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { openWebmailConnection } from '#node/mail/send/connections/webmail-connection.ts';
import { createServerClient } from '#node/mail/send/webmail/server-client.ts';
import { dialHost } from '#node/mail/smtp-client/dial-host.ts';
import { NO_REQUIREMENT } from '#node/mail/smtp-client/tls/tls-requirement.ts';
import type { Delivery } from '#node/partners/webmail/protocol/delivery.ts';
import { parsePairingToken } from '#node/partners/webmail/protocol/pairing-token.ts';
import { createTlsIdentity } from '#node/pki/tls/tls-identity.ts';
import type { WebmailRoute } from '#node/storage/queue/webmail-state.ts';
import { freePort } from '#test/support/free-port.ts';
import { until } from '#test/support/gateway/until.ts';
import { mailboxRecord } from '#test/support/node/partners/webmail/store-folder.ts';
import { PROGRAM } from '#test/support/program.ts';
import { type BenchRow, figureRow } from './bench-row.ts';
import { residentMb } from './process-memory.ts';
import { ROUNDS, scaled } from './scale.ts';

const MAILBOXES = scaled(10_000);
const MAILS = scaled(2000);
const MAIL_BYTES = 20_000;
const CONNECTIONS = 20;
const READY_MS = 60_000;

export async function bench(): Promise<BenchRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-webmail-'));
  const [port, linkPort] = await Promise.all([freePort(), freePort()]);
  const webmail = { port, linkPort, linkHost: '127.0.0.1', freeBytesMin: 0 };
  const file = join(folder, 'sealgate.yaml');
  writeFileSync(file, stringify({ hostname: 'mail.example.org', data: 'data', webmail }));
  const server = spawn(process.execPath, [PROGRAM, 'webmail', '--config', file], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...process.env, UV_THREADPOOL_SIZE: '16' }, // As in its systemd unit.
  });
  try {
    const route = await pairWithServer(server);
    await deliver(route, MAILBOXES, 'first'); // Creates the mailboxes.
    const before = residentMb(server.pid!);
    const rates: number[] = [];
    for (let round = 0; round < ROUNDS; round++) rates.push(await deliver(route, MAILS, `round-${round}`));
    return [
      figureRow('P28', 'webmail: delivery to 10,000 mailboxes', 'messages/s', rates),
      figureRow('P28', 'webmail: memory retained after 6,000 messages', 'MB', [
        residentMb(server.pid!) - before,
      ]),
    ];
  } finally {
    server.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function pairWithServer(server: ChildProcess): Promise<WebmailRoute> {
  let output = '';
  server.stdout?.on('data', (piece: Buffer) => {
    output += piece.toString();
  });
  await until(
    () => /SGW1\.\S+\s/.test(output),
    READY_MS,
    () => output,
  );
  const token = parsePairingToken(/SGW1\.\S+/.exec(output)?.[0] ?? '');
  if (!token) throw new Error('no token');
  const { certificate, key } = await createTlsIdentity('bench', Date.now());
  const route = { name: 'bench', ...token, identity: { certificate, key } };
  const line = createServerClient(route, dialHost);
  await line.pair({ body: { secret: route.secret, owner: 'bench' } });
  line.close();
  return route;
}

/** Returns messages per second. */
async function deliver(route: WebmailRoute, mails: number, name: string): Promise<number> {
  const sealed = randomBytes(MAIL_BYTES);
  let next = 0;
  const began = performance.now();
  await Promise.all(
    Array.from({ length: CONNECTIONS }, async () => {
      const socket = connect({ host: route.host, port: route.port, noDelay: true });
      const dialled = {
        socket,
        hostname: route.host,
        address: route.host,
        port: route.port,
        requirement: NO_REQUIREMENT,
      };
      const link = await openWebmailConnection(dialled, route, { idleTimeoutMs: READY_MS });
      while (next < mails) {
        const mail = mailFor(next % MAILBOXES, `m.${name}.${next}`, sealed);
        next += 1;
        const { results: answers } = await link.deliver(
          { addresses: ['a@b.example'] } as never,
          mail,
          mail.length,
        );
        if (answers[0]?.outcome !== 'accepted') throw new Error(answers[0]?.text);
      }
      link.quit();
    }),
  );
  return mails / ((performance.now() - began) / 1000);
}

function mailFor(mailbox: number, name: string, sealed: Buffer): Buffer {
  const record = mailboxRecord(mailbox.toString(16).padStart(32, '0'));
  const delivery: Delivery = {
    v: 1,
    record,
    item: { name, atMs: Date.now(), expiresAtMs: Date.now() + 1e10 },
  };
  const header = Buffer.from(JSON.stringify(delivery));
  const front = Buffer.alloc(4);
  front.writeUInt32BE(header.length);
  return Buffer.concat([front, header, sealed]);
}
