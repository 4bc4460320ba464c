/** A takeover from a gateway whose clock is wrong. Uses a real pair and libfaketime. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cli } from '../support/cluster/run-cluster.ts';
import { childrenOf } from '../support/fault/process-tree.ts';
import type { Gateway } from '../support/gateway/run-gateway.ts';
import { shiftedClock } from '../support/shifted-clock.ts';
import { handoverPair, PASS_EVERYTHING } from './handover-pair.ts';

const PATIENT = 'patient@client.example';
const PDF_RULE = {
  name: 'PDF',
  when: { recipient: PATIENT },
  passes: [{ actions: [{ do: 'encrypt', methods: ['pdf'], otherwise: 'clear' }] }],
};

it('quarantines a message if a wrong clock hides which rules applied at acceptance', async (t) => {
  const pair = await handoverPair();
  t.after(() => pair.remove());
  const [first, second] = pair.cluster.gateways as [Gateway, Gateway];
  await pair.publish({ ...PASS_EVERYTHING, rules: [PDF_RULE, ...PASS_EVERYTHING.rules] });
  await second.stop();
  await second.start(shiftedClock(4 * 3600));
  await pair.cluster.whole(second);
  await pair.eventually(
    async () => /The clock of gw-2 is 4 h ahead/.test((await cli(first.settingsFile, 'status')).out),
    'the clocks have not been compared',
  );
  await pair.synchronise();
  await pair.processed();

  const protect = childrenOf(second.process().pid!).find(({ name }) => name === 'protect')!;
  process.kill(protect.pid, 'SIGSTOP');
  await pair.send(second, [PATIENT]);
  await pair.publish(PASS_EVERYTHING);
  await pair.synchronise([first]);
  await pair.kill(second);

  const quarantined = async () =>
    (await pair.quarantine()).filter(({ recipients }) => recipients.includes(PATIENT));
  await pair.eventually(
    async () => (await quarantined()).length + pair.mails(PATIENT).length > 0,
    'neither quarantined nor delivered',
  );
  assert.deepEqual(
    pair.mails(PATIENT).map(({ text }) => text),
    [],
  );
  assert.deepEqual(
    (await quarantined()).map(({ reason }) => reason),
    ['first-decision-unknown'],
  );
});
