/**
 * The test messages with which an administrator verifies a cloud mail server, and what the gateway reports from their
 * traces. The cloud is simulated (test/support/gateway/exchange-online.ts).
 *
 * @story
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import type { Tenant } from '#test/support/gateway/exchange-online.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type CliRunResult, cli, expectSuccess } from '#test/support/node/admin/cli/cli-run.ts';
import { type CloudStage, CONTOSO, cloudStage, STRANGER } from './cloud/cloud-stage.ts';

const WAIT_MS = 60_000;
const ALICE = 'alice@contoso.example';
const BOB = 'bob@partner.example';
const REASON = ['--reason', 'a test'] as const;
let stage: CloudStage;
before(async () => {
  stage = await cloudStage();
});
after(() => stage?.remove());

const sealgate = (...args: string[]) => cli('--data', stage.gateway.layout.root)(...args);
const buildMessage = (from: string, to: string, id: string): string =>
  `From: ${from}\r\nTo: ${to}\r\nSubject: sealgatetestcontoso\r\nMessage-ID: <${id}@test.example>\r\n\r\nhello\r\n`;
const sendFrom = (tenant: Tenant, mail: string): Promise<string> =>
  stage.exchange.send(stage.gateway.outsidePort, tenant, { from: ALICE, to: [BOB], mail });

const findReturned = (id: string) => stage.exchange.returned.find(({ text }) => text.includes(`<${id}`));
const publishForAll = (action: 'nothing' | 'backToSender'): Promise<void> =>
  publishRules(stage.gateway, [
    { name: 'all', when: { always: true }, passes: [{ actions: [{ do: action }] }] },
  ]);

/** Repeats the command until its output matches. */
async function waitForOutput(expected: RegExp, ...args: string[]): Promise<CliRunResult> {
  let result: CliRunResult | null = null;
  await until(
    async () => {
      result = await sealgate(...args);
      return expected.test(result.out);
    },
    WAIT_MS,
    () => JSON.stringify(result),
  );
  return result!;
}

describe('a test message from the cloud', () => {
  it('is reported as missing, even if another tenant or an on-premises server has sent one', async () => {
    const mail = buildMessage(ALICE, BOB, 'on-premises');
    await submit(stage.gateway.insidePort, { from: ALICE, to: [BOB], mail });
    await waitForOutput(/alice@contoso/, 'trace', '--from', ALICE);
    await assert.rejects(sendFrom(STRANGER, buildMessage(ALICE, BOB, 'stranger')), /5\.7\.1/);
    const result = await sealgate('cloud', 'test', 'contoso', 'out', ALICE);
    assert.equal(result.code, 1);
    assert.match(result.out, /No such message has arrived/);
  });

  it('counts as a working route even if a rule bounced it', async () => {
    await publishForAll('backToSender');
    await sendFrom(CONTOSO, buildMessage(ALICE, BOB, 'returned'));
    await waitForOutput(/The route works, but a gateway rule/, 'cloud', 'test', 'contoso', 'out', ALICE);
  });

  it('completes its setup step when it is delivered', async () => {
    await publishForAll('nothing');
    await sendFrom(CONTOSO, buildMessage(ALICE, BOB, 'first'));
    const found = await waitForOutput(/The message was delivered/, 'cloud', 'test', 'contoso', 'out', ALICE);
    assert.equal(found.code, 0);
    await waitForOutput(/x \d\. Send a message from a cloud mailbox/, 'cloud', 'steps', 'contoso');
  });
});

describe('a test bounce with a null sender', () => {
  it('is rejected without the certificate, with an explanation', async () => {
    const refused = await sealgate('cloud', 'bounce', 'contoso', 'out', BOB);
    assert.equal(refused.code, 1);
    assert.match(refused.out, /5\.7\.64[\s\S]*does not recognise the gateway/);
  });

  it('is accepted with the certificate, after which the return route to the cloud can be enabled', async () => {
    const { key, cert } = stage.publicCa.issue([CONTOSO.gatewayName]);
    const file = join(stage.gateway.folder, 'contoso.pem');
    writeFileSync(file, key + cert);
    await expectSuccess(sealgate('cloud', 'certificate', 'contoso', file));
    // The `send` process picks up the certificate a moment later.
    await waitForOutput(/The cloud service accepted it/, 'cloud', 'bounce', 'contoso', 'out', BOB);
    assert.match(
      await expectSuccess(sealgate('cloud', 'bounce', 'contoso', 'in', ALICE)),
      /The cloud service accepted it/,
    );
    await expectSuccess(sealgate('cloud', 'return', 'contoso', 'on', ...REASON));
    let count = 0;
    const isMailReturned = async (): Promise<boolean> => {
      if (findReturned('way-')) return true;
      await sendFrom(CONTOSO, buildMessage(ALICE, BOB, `way-${++count}`));
      return false;
    };
    await until(isMailReturned, WAIT_MS, () => 'no message is returned to Exchange');
  });
});

describe('the complete route', () => {
  it('does not mistake the test bounce for an external message', async () => {
    assert.match(
      (await sealgate('cloud', 'test', 'contoso', 'in', ALICE)).out,
      /No such message has arrived/,
    );
  });

  it('delivers an external message to the mailbox', async () => {
    const mail = buildMessage(BOB, ALICE, 'inward');
    await submit(stage.gateway.outsidePort, { from: BOB, to: [ALICE], mail });
    await waitForOutput(/The message was delivered/, 'cloud', 'test', 'contoso', 'in', ALICE);
    assert.deepEqual(findReturned('inward')?.recipients, [ALICE]);
  });

  it('reports a loop if the cloud rules do not recognise the secret token', async () => {
    await sendFrom(CONTOSO, buildMessage(ALICE, BOB, 'loop'));
    await until(
      () => findReturned('loop') !== undefined,
      WAIT_MS,
      () => 'the message is not returned to Exchange',
    );
    await sendFrom(CONTOSO, findReturned('loop')!.text);
    await waitForOutput(/The message looped back to the gateway/, 'cloud', 'test', 'contoso', 'out', ALICE);
  });
});
