/** A takeover from a gateway whose clock is wrong. Uses a real pair and libfaketime. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listChildren } from '#test/support/fault/process-tree.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { shiftedClock } from '#test/support/shifted-clock.ts';
import { handoverPair, PASS_EVERYTHING, readableText } from './handover-pair.ts';

const PATIENT = 'patient@client.example';
const PDF_RULE = {
  name: 'PDF',
  when: { recipient: PATIENT },
  passes: [{ actions: [{ do: 'encrypt', methods: ['pdf'], otherwise: 'clear' }] }],
};

it('applies the rules that were in force at acceptance, even if a fast clock dates the message after their rollback', async (t) => {
  const pair = await handoverPair();
  t.after(() => pair.remove());
  const [first, second] = pair.cluster.gateways as [Gateway, Gateway];
  await pair.publish({ ...PASS_EVERYTHING, rules: [PDF_RULE, ...PASS_EVERYTHING.rules] });
  await second.stop();
  await second.start(shiftedClock(45));
  await pair.cluster.waitUntilHealthy(second);
  await pair.synchronise();
  await pair.processed();

  const protect = listChildren(second.process().pid!).find(({ name }) => name === 'protect')!;
  process.kill(protect.pid, 'SIGSTOP');
  const { secret } = await pair.send(second, [PATIENT]);
  await pair.publish(PASS_EVERYTHING);
  await pair.synchronise([first]);
  await pair.kill(second);

  await pair.eventually(() => pair.mails(PATIENT).length > 0, 'not delivered');
  assert.match(pair.mails(PATIENT)[0]!.text, /application\/pdf/);
  assert.ok(!readableText(pair.mails(PATIENT)[0]!).includes(secret));
});
