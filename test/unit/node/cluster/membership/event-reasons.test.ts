/** The reasons of cluster events as released versions have recorded them. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { StoredEvent } from '#consensus/event-log.ts';
import { parseKeptFolder } from '#node/cluster/membership/generation/record-divergence.ts';
import { findSwitchover } from '#node/cluster/membership/member/switchover-job.ts';

const payload: Uint8Array = Buffer.from('{"at":1,"node":"b","role":"standby"}');
const roleChange = (reason: string) =>
  ({ kind: 'GatewayRoleChanged', schema: 1, payload, reason }) as StoredEvent;

it('reads why a switchover was undone', () => {
  const undone = findSwitchover([roleChange('switchover undone: etcd does not run on gw-2')], false);
  assert.equal(undone?.givenUp, 'etcd does not run on gw-2');
  assert.equal(findSwitchover([roleChange('new hardware')], false), null);
});

it('reads where the events of a divergence are kept', () => {
  assert.equal(parseKeptFolder('kept in /var/lib/sealgate/former'), '/var/lib/sealgate/former');
  assert.equal(parseKeptFolder('restored'), '');
});
