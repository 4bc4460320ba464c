/**
 * Rejected and interrupted joins. Each error says what to do, and the running cluster records nothing.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { createQuorumClient, etcdEndpoints } from '#node/cluster/membership/etcd/etcd-access.ts';
import { joinCluster } from '#node/cluster/membership/join/join-cluster.ts';
import { parseJoinToken } from '#node/cluster/membership/join/join-token.ts';
import { requestJoin } from '#node/cluster/membership/join/request-join.ts';
import type { JoinRequest } from '#node/cluster/membership/join-protocol.ts';
import { loadSettings } from '#node/platform/config/load-settings.ts';
import { VERSION } from '#node/platform/runtime/version.ts';
import { createLedgerClient } from '#node/storage/ledger/client.ts';
import { loadIdentity } from '#node/storage/ledger/log/identity.ts';
import {
  cli,
  cliUnder,
  ScratchCluster,
  succeeds,
  type UnjoinedGateway,
} from '#test/support/cluster/run-cluster.ts';

const HOUR_MS = 3_600_000;
const TOKEN_ID_INDEX = 2; // An index into the parts of a token: SG1, CA, ID, secret.
let cluster: ScratchCluster;

before(async () => {
  cluster = await ScratchCluster.start();
  await cluster.init();
});
after(() => cluster?.remove());

async function readLogHead(): Promise<string> {
  const ledger = createLedgerClient(cluster.first.layout.ledgerSocket);
  try {
    const { position, hash } = await ledger.head();
    return `${position} ${Buffer.from(hash).toString('hex')}`;
  } finally {
    ledger.close();
  }
}

/** Asserts that the join fails with this error, and that neither the cluster nor the joining gateway's folder has changed. */
async function assertJoinRefused(
  joining: (stranger: UnjoinedGateway) => Promise<unknown>,
  expectedError: RegExp,
  node?: string,
) {
  const headBefore = await readLogHead();
  const stranger = await cluster.createUnjoined({}, node);
  await assert.rejects(joining(stranger), expectedError);
  assert.equal(await readLogHead(), headBefore);
  assert.equal(readClusterFile(stranger.layout), null);
}

const joinByCommand =
  (...args: readonly string[]) =>
  ({ settingsFile }: UnjoinedGateway) =>
    succeeds(cli(settingsFile, 'cluster', 'join', ...args));

const joinWithClock =
  ([address, token]: readonly [string, string], nowMs: () => number) =>
  ({ settingsFile, layout }: UnjoinedGateway) =>
    joinCluster({ settings: loadSettings(settingsFile, undefined), layout, address, token, nowMs });

describe('a join', () => {
  it('fails with a malformed or wrong token, with one for another cluster, or at an address that does not respond', async () => {
    const [address, token] = await cluster.token('gateway');
    await assertJoinRefused(joinByCommand(address, 'SG1.nonsense'), /not a token: sealgate cluster token/);
    const wrong = `${token.slice(0, -1)}${token.endsWith('A') ? 'Q' : 'A'}`;
    await assertJoinRefused(joinByCommand(address, wrong), /does not know this token .*copy the whole token/);
    const parts = token.split('.');
    parts[1] = 'ab'.repeat(32);
    await assertJoinRefused(
      joinByCommand(address, parts.join('.')),
      /belongs to another cluster .* Nothing was sent to it/,
    );
    await assertJoinRefused(
      joinByCommand('localhost:1', token),
      /No member of a cluster answers on localhost:1/,
    );
  });

  it('is rejected with a used or expired token', async () => {
    const used = await cluster.token('gateway');
    await cluster.tryJoin(used);
    await assertJoinRefused(joinByCommand(...used), /Another gateway has used this token\. Make a new one/);
    const late = await cluster.token('gateway');
    await expire(late[1]);
    await assertJoinRefused(joinByCommand(...late), /The token has expired.*Make a new one/);
  });

  it('is rejected with the name of a member, a wrong clock or an older version', async () => {
    const args = await cluster.token('gateway');
    await assertJoinRefused(
      joinByCommand(...args),
      /Another member has this name\. Set another `node`/,
      'gw-1',
    );
    const skewedClock = (): number => Date.now() + 2 * 60_000;
    await assertJoinRefused(
      joinWithClock(await cluster.token('gateway'), skewedClock),
      /clock .* differs by 1\d\d s .* Set it, then join/,
    );
    const [address, token] = await cluster.token('gateway');
    await assertJoinRefused(
      () => requestJoin(address, parseJoinToken(token)!, buildJoinRequest(token, '0.0.9')),
      new RegExp(`than the cluster \\(${VERSION}\\)\\. Upgrade it, then join`),
    );
  });

  it('succeeds with the same token once the problem is fixed', async () => {
    const joinArgs = await cluster.token('gateway');
    const stranger = await cluster.createUnjoined({}, 'late-clock');
    await assert.rejects(joinWithClock(joinArgs, () => Date.now() - HOUR_MS)(stranger), /Set it, then join/);
    await joinWithClock(joinArgs, Date.now)(stranger);
    await assertIsMember(stranger, 'late-clock');
  });
});

describe('an interrupted join', () => {
  it('resumes with the same command, wherever it was killed, and loses nothing', async () => {
    let killed = 0;
    for (let n = 1; ; n += 1) {
      const name = `cut-${n}`;
      const stranger = await cluster.createUnjoined({}, name);
      // The log of a standalone gateway, which must be moved aside exactly once.
      mkdirSync(stranger.layout.ledger, { recursive: true });
      writeFileSync(join(stranger.layout.ledger, 'old'), name);
      const joinArgs = ['cluster', 'join', ...(await cluster.token('gateway'))];
      const kill = ['strace', '-f', '-qq', '-o', '/dev/null', '-e', 'trace=rename,renameat,renameat2'];
      const injection = `inject=rename,renameat,renameat2:signal=SIGKILL:when=${n}`;
      const { code } = await cliUnder([...kill, '-e', injection], stranger.settingsFile, ...joinArgs);
      const wasKilled = code !== 0;
      if (wasKilled) {
        killed += 1;
        await succeeds(cli(stranger.settingsFile, ...joinArgs));
      }
      await assertIsMember(stranger, name);
      const aside = readdirSync(stranger.layout.root).filter((folder) => folder.startsWith('before-join-'));
      assert.equal(aside.length, 1);
      assert.equal(readFileSync(join(stranger.layout.root, aside[0]!, 'ledger', 'old'), 'utf8'), name);
      if (!wasKilled) break;
    }
    assert.ok(killed >= 10, `killed at only ${killed} points`);
  });
});

/** Its files are consistent, and the cluster recognises it by them. */
async function assertIsMember({ layout }: UnjoinedGateway, name: string): Promise<void> {
  const { members } = await cluster.status(cluster.first);
  const member = members.find((candidate) => candidate.name === name);
  const identity = loadIdentity(layout.ledger, '');
  assert.equal(identity.node, member?.node);
  assert.equal(readClusterFile(layout)?.node, member?.node);
  for (const part of ['gateway', 'etcd-client']) {
    const certificate = new X509Certificate(readFileSync(join(layout.cluster, `${part}.crt`)));
    const key = createPublicKey(readFileSync(join(layout.cluster, `${part}.key`)));
    assert.ok(certificate.publicKey.equals(key), part);
  }
  assert.ok(!existsSync(join(layout.cluster, 'joining')));
}

/** Moves the expiry of the token into the past. */
async function expire(token: string): Promise<void> {
  const { layout } = cluster.first;
  const file = readClusterFile(layout)!;
  const root = createQuorumClient(layout, file, etcdEndpoints(file), 'etcd-root');
  try {
    const key = `token/${token.split('.')[TOKEN_ID_INDEX]}`;
    const [found] = (await root.range({ key })).values;
    const record = JSON.parse(Buffer.from(found!.value).toString('utf8')) as { expiresAtMs: number };
    const value = Buffer.from(JSON.stringify({ ...record, expiresAtMs: record.expiresAtMs - 2 * HOUR_MS }));
    await root.txn({ compare: [], success: [{ type: 'put', key, value }] });
  } finally {
    root.close();
  }
}

function buildJoinRequest(token: string, version: string): JoinRequest {
  const { id, secret } = parseJoinToken(token)!;
  return {
    v: 1,
    tokenId: id,
    secret,
    witness: false,
    node: 'old-00000001',
    name: 'old',
    version,
    engine: 'own',
    reads: 1,
    atMs: Date.now(),
    publicKey: 'AAAA',
    nodeKey: 'AAAA',
    publicKeys: {},
    site: '',
    peerAddress: 'localhost:2',
    etcdClient: 'https://localhost:3',
    etcdPeer: 'https://localhost:4',
  };
}
