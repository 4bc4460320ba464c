/**
 * A gateway that may be behind the others must not reject a recipient permanently.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import type { LogStatus } from '#consensus/event-log.ts';
import { servePolicyLease } from '#node/mail/protect/publishing/policy-lease.ts';
import { readValue } from '#node/platform/ipc/value-socket.ts';
import { createProcessLog } from '#node/platform/runtime/log.ts';
import { until } from '#test/support/gateway/until.ts';

process.env.SEALGATE_LOG_LEVEL = 'silent';
const folder = mkdtempSync(join(tmpdir(), 'sealgate-policy-until-'));
const path = join(folder, 'until');
const layout = { policyLeaseFile: path, policyLeaseSocket: join(folder, 'until.sock') };
after(() => rmSync(folder, { recursive: true }));

const HEAD = 7n;
const VOTER_STATUS: LogStatus = {
  mode: 'voter',
  generation: 1,
  localHead: HEAD,
  quorumHead: HEAD,
  writable: true,
  reason: '',
  writeBlocker: null,
  notice: '',
  damagedAt: null,
};

async function grantsLease(status: LogStatus, position: bigint): Promise<boolean> {
  let callCount = 0;
  const getLogStatus = async (): Promise<LogStatus> => {
    callCount += 1;
    return status;
  };
  const stop = await servePolicyLease(
    layout,
    { position },
    getLogStatus,
    async () => {},
    createProcessLog('test'),
  );
  await until(
    () => callCount > 1,
    20_000,
    () => 'the log status was not polled again',
  );
  const isGranted = Number(await readValue(layout.policyLeaseSocket)) > Date.now();
  await stop();
  return isGranted;
}

describe('a gateway in a cluster', () => {
  it('may reject permanently while it has all the events of the quorum', async () => {
    assert.equal(await grantsLease(VOTER_STATUS, HEAD), true);
    assert.equal(await readValue(layout.policyLeaseSocket), null, 'an expired lease is not served');
  });

  it('may not reject permanently while it lacks events, or cannot find out whether it does', async () => {
    rmSync(path); // As after a join or an upgrade: `receive` would take that for a standalone gateway.
    assert.equal(await grantsLease(VOTER_STATUS, HEAD - 1n), false);
    assert.equal(readFileSync(path, 'utf8'), '0');
    assert.equal(await grantsLease({ ...VOTER_STATUS, quorumHead: null }, HEAD), false);
    assert.equal(
      await grantsLease({ ...VOTER_STATUS, writable: false, writeBlocker: 'no-quorum' }, HEAD),
      false,
    );
  });

  it('writes no lease file once it is standalone', async () => {
    await grantsLease({ ...VOTER_STATUS, mode: 'single', quorumHead: null }, HEAD);
    assert.equal(existsSync(path), false);
  });
});
