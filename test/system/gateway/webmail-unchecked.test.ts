/**
 * Sign-ins with a new password that has not reached the webmail server yet.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { readLockHolder } from '#node/host/supervisor/process-lock.ts';
import { mia, publishWebmailRules } from '#test/support/gateway/built-in-webmail.ts';
import { until } from '#test/support/gateway/until.ts';
import { type WebmailStage, webmailStage } from '#test/support/gateway/webmail-stage.ts';

const WAIT_MS = 120_000;
const MORE_THAN_FREE_ATTEMPTS = 7;

let stage: WebmailStage;
let password: string;
/** The queue entries with the new password. */
let heldFiles: string[];

before(async () => {
  stage = await webmailStage();
  await publishWebmailRules(stage.gateway);
  await stage.passwordFor(await stage.send({ to: [mia], subject: 'Results' }));
});
after(() => stage?.gateway.remove());

const signIn = async (address: string, typed: string): Promise<number> =>
  (await stage.visitor().signIn(address, typed)).status;

it('says "try again" for a new password while `send` does not respond', async (t) => {
  const { admin, layout, folder } = stage.gateway;
  const pid = readLockHolder(layout.root, 'send')?.pid ?? assert.fail();
  process.kill(pid, 'SIGSTOP');
  t.after(() => process.kill(pid, 'SIGCONT'));
  const earlier = readdirSync(layout.queueReady);
  const reset = { address: mia, reason: 'test' };
  ({ password } = await admin.mutate<{ password: string }>('webmail.resetPassword', reset));
  const listQueued = () => readdirSync(layout.queueReady).filter((name) => !earlier.includes(name));
  await until(() => listQueued().length > 0, WAIT_MS, stage.gateway.output);
  heldFiles = listQueued();
  for (const name of heldFiles) renameSync(join(layout.queueReady, name), join(folder, name));
  assert.equal(await signIn(mia, password), 503);
});

it('says "try again" until the password has left the queue, and counts no failure', async () => {
  const isGatewayBack = async () => (await signIn('nobody@client.example', password)) === 403;
  await until(isGatewayBack, WAIT_MS, stage.gateway.output);
  for (let attempt = 0; attempt < MORE_THAN_FREE_ATTEMPTS; attempt++) {
    const response = await stage.visitor().signIn(mia, password);
    assert.equal(response.status, 503);
    assert.match(await response.text(), /Please try again/);
  }
});

it('rejects a wrong password while the new one is queued', async () => {
  const wrong = '1'.repeat(password.length);
  assert.equal(await signIn(mia, wrong), 403);
});

it('accepts the new password once it has reached the webmail server', async () => {
  const { layout, folder } = stage.gateway;
  for (const name of heldFiles) renameSync(join(folder, name), join(layout.queueReady, name));
  let status = 0;
  await until(
    async () => {
      status = await signIn(mia, password);
      return status !== 503;
    },
    WAIT_MS,
    stage.gateway.output,
  );
  assert.equal(status, 303);
});

it('throttles repeated wrong passwords', async () => {
  const guesses = Array.from({ length: MORE_THAN_FREE_ATTEMPTS }, (_, digit) =>
    String(digit).repeat(password.length),
  );
  assert.ok((await Promise.all(guesses.map((guess) => signIn(mia, guess)))).includes(429));
});
