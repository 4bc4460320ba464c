/** The gateways' limits on short secrets under concurrent guesses, and what a code is bound to. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  issueCode,
  verifyCode,
  verifyShortPassword,
} from '#node/mail/protect/partners/codes/one-time-codes.ts';
import { sendSignInCode, verifySignInCode } from '#node/mail/protect/partners/portal/sign-in-codes.ts';
import { ReadModels } from '#projections/read-models.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

function createPorts() {
  const pdfKeys = { signInSecret: async () => Buffer.alloc(32, 1) };
  return { ledger: memoryLedger(), pdfKeys, node: 'gateway-1', nowMs: Date.now };
}

async function issue(ports: ReturnType<typeof createPorts>): Promise<string> {
  const issued = await issueCode(ports, 'mia');
  return issued.kind === 'issued' ? issued.code : assert.fail();
}

/** Returns the results of the attempts that got one. */
async function concurrently<T>(count: number, attempt: () => Promise<T>): Promise<T[]> {
  const settled = await Promise.allSettled(Array.from({ length: count }, attempt));
  return settled.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
}

it('checks only five of many concurrent guesses, and then expires the code', async () => {
  const ports = createPorts();
  const code = await issue(ports);
  const results = await concurrently(30, () => verifyCode(ports, 'mia', '0'));
  assert.equal(results.filter((result) => result === 'wrong').length, 5);
  assert.equal(await verifyCode(ports, 'mia', code), 'expired');
});

it('accepts a code once, even if it is entered concurrently, and does not record it', async () => {
  const ports = createPorts();
  const code = await issue(ports);
  const results = await concurrently(3, () => verifyCode(ports, 'mia', code));
  assert.deepEqual(results.sort(), ['correct', 'expired', 'expired']);
  const recorded = [...ports.ledger.events].flatMap(([stream, events]) => [
    stream,
    ...events.map(({ payload }) => Buffer.from(payload).toString()),
  ]);
  assert.doesNotMatch(recorded.join(), new RegExp(`mia|"${code}"`));
});

it('refuses the right short password after 100 wrong guesses', async () => {
  const ports = createPorts();
  const guess = (typed: string) => verifyShortPassword(ports, 'mia', typed, '1234567890');
  assert.ok(await guess('12345 67890'));
  for (let i = 0; i < 25; i++) await concurrently(4, () => guess('0'));
  assert.ok(!(await guess('1234567890')));
});

it("refuses a portal code once the recipient's number has been replaced", async () => {
  let number = '+41791234567';
  let code = '';
  const sms = {
    findPhoneNumber: async () => number,
    async sendSms({ text }: { text: string }) {
      code = /\d{8}/.exec(text)?.[0] ?? '';
      return { kind: 'sent' };
    },
  };
  const deps = { ...createPorts(), models: new ReadModels(), sms } as never;
  const link = { writer: 'alice@example.org', recipient: 'mia@client.example' } as never;
  await sendSignInCode(deps, link, 'sms', 'en');
  number = '+41780000000';
  assert.equal(await verifySignInCode(deps, link, 'sms', code), 'expired');
  await sendSignInCode(deps, link, 'sms', 'en');
  assert.equal(await verifySignInCode(deps, link, 'sms', code), 'correct');
});
