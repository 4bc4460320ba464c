/**
 * Time stamps on the log, from `openssl ts`: when they are requested, and how the verifier treats forged ones.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { STAMPS_STREAM } from '#domain/admin/audit/checkpoint-stamp.ts';
import { exportLog } from '#node/admin/audit/export-log.ts';
import { verifyExport } from '#node/admin/audit/verify-export.ts';
import {
  checkpointStampAlerts,
  createCheckpointStampsService,
} from '#node/admin/features/audit/checkpoint-stamps/checkpoint-stamps-service.ts';
import { createCheckpointStampJob } from '#node/admin/features/audit/checkpoint-stamps/stamp-checkpoints.ts';
import { timeStampsService } from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import { usersService } from '#node/admin/features/users/users/users-service.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { draft } from '#test/support/consensus/scratch-log.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { secondVerifier } from '#test/support/node/admin/audit/second-verifier.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';
import { opensslTsa, type TestTsa } from '#test/support/node/formats/crypto/time-stamp/openssl-tsa.ts';

const LATER_MS = 61_000; // Three of these stay within the allowed clock skew.
let gateway: RealParts;
let tsa: TestTsa;
let parts: RealParts['parts'] & Parameters<typeof createCheckpointStampJob>[0];
let poll: () => Promise<void>;
let isTsaDown = false;
let requestCount = 0;

before(async () => {
  gateway = await realParts();
  tsa = opensslTsa();
  // No HTTP here; test/cluster/gateway/erasure-story.test.ts covers that.
  const exchange = async ({ body }: { body: Uint8Array }) => {
    requestCount += 1;
    return isTsaDown
      ? { kind: 'failed', detail: 'no route' }
      : { kind: 'ok', status: 200, bytes: tsa.answer(body) };
  };
  parts = { ...gateway.parts, fetch: { exchange } as Pick<FetchPort, 'exchange'> };
  poll = createCheckpointStampJob(parts, async () => true);
});
after(async () => {
  await gateway?.stop();
  tsa?.remove();
});

const listEventKinds = async (): Promise<string[]> =>
  (await parts.ledger.readStream(STAMPS_STREAM)).map(({ kind }) => kind.replace('Checkpoint', ''));
const listAlerts = async (): Promise<string[]> =>
  (await checkpointStampAlerts(parts.models)(0)).map(({ sentence }) => sentence);
async function exportToFile(): Promise<string> {
  const file = join(tsa.folder, 'log.jsonl');
  await exportLog(parts.ledger, file);
  return file;
}

describe('time stamps of the log', () => {
  it('need a server, and are made once even if two gateways try', async () => {
    const enableStamps = () =>
      createCheckpointStampsService(parts).configure({ everyMinutes: 1 }, gateway.asActor('cli'));
    await assert.rejects(enableStamps(), /no time stamp server/);
    const server = { url: 'https://clock.example/', trusted: { base64: tsa.root.toString('base64') } };
    await timeStampsService(parts).set(server, gateway.asActor('cli'));
    await poll();
    await enableStamps();
    await createCheckpointStampJob(parts, async () => false)();
    assert.equal(requestCount, 0);
    await Promise.all([poll(), createCheckpointStampJob(parts, async () => true)()]);
    assert.deepEqual(await listEventKinds(), ['Stamped']);
  });

  it('are not requested if the only new event is the previous stamp', async () => {
    const before = requestCount;
    gateway.advance(LATER_MS);
    await poll();
    assert.equal(requestCount, before);
  });

  it('raise an alert while they fail, without filling the log', async () => {
    isTsaDown = true;
    await usersService(parts).addDomain({ domain: 'other.example' }, gateway.asActor('cli'));
    for (let n = 0; n < 2; n++) {
      await poll();
      gateway.advance(LATER_MS);
    }
    assert.match((await listAlerts()).join(), /clock\.example: no route/);
    isTsaDown = false;
    await poll();
    assert.deepEqual(await listEventKinds(), ['Stamped', 'StampFailed', 'Stamped']);
    assert.deepEqual(await listAlerts(), []);
  });

  it('are trusted only under the roots that the auditor supplies', async () => {
    const file = await exportToFile();
    const { ok, stamps } = await verifyExport(file, { roots: readCertificateFile(tsa.root) });
    assert.equal(ok, true);
    assert.equal(stamps.count, 2);
    assert.equal(stamps.areTrusted, true);
    const stranger = opensslPartner('clock@stranger.example');
    stranger.remove();
    const report = await verifyExport(file, { roots: readCertificateFile(stranger.certificate) });
    assert.match(report.firstWrong?.problem ?? '', /does not chain to the given CAs/);
    writeFileSync(join(tsa.folder, 'stranger.pem'), stranger.certificate);
    assert.match(
      secondVerifier(file, join(tsa.folder, 'stranger.pem')).out,
      /OpenSSL rejected the timestamp/,
    );
  });

  it("fail verification if reused for a later log position, even with the gateway's key", async () => {
    const { ledger } = parts;
    const old = JSON.parse(Buffer.from((await ledger.readStream(STAMPS_STREAM))[0]!.payload).toString());
    const { position, hash } = await ledger.head();
    const moved = { ...old, position: String(position), hash: Buffer.from(hash).toString('hex') };
    await ledger.append(
      [draft(STAMPS_STREAM, { kind: 'CheckpointStamped', payload: Buffer.from(JSON.stringify(moved)) })],
      'any',
    );
    const file = await exportToFile();
    assert.match((await verifyExport(file)).firstWrong?.problem ?? '', /does not cover this log/);
    assert.match(secondVerifier(file).out, /^FAILED.*does not cover this log/);
  });
});
