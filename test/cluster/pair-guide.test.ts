/** docs/guides/high-availability.md as printed, from two new installations to mail after a power cut. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { formatTranscript, type GuideCommand } from '#test/support/cluster/guide-commands.ts';
import {
  type GuidePair,
  guidePair,
  HOSTS,
  type Member,
  PAIR_GUIDE,
  SERVICE,
} from '#test/support/cluster/guide-pair.ts';
import { describeInOwnNetwork } from '#test/support/cluster/own-network.ts';
import { filledForm } from '#test/support/gateway/compose-form.ts';
import { decodeQuotedPrintable } from '#test/support/gateway/mail-catcher.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { type Visitor, visitorAt } from '#test/support/gateway/webmail-stage.ts';

const WITHIN_MS = 120_000;
const ANN = 'ann@example.com';
const BOB = 'bob@partner.example';
const MIA = 'mia@client.example';
const SECRET = 'Your results are fine.';
const LINK = /https:\/\/secure\.example\.com(\/m\/\w+)/;
const CODE = /\b(\d{4} \d{4})\b/;

let pair: GuidePair;

const compose = (from: string, to: string, subject: string, text: string) => ({
  from,
  to: [to],
  mail: `From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\n\r\n${text}\r\n`,
});

/** Does `action`, and returns the match in the first message for `to` that arrives after it has begun. */
async function waitForMatchAfter(
  action: () => Promise<unknown>,
  to: string,
  pattern: RegExp,
): Promise<string[]> {
  const { mails } = pair.mailboxes;
  const from = mails.length;
  await action();
  const find = () =>
    mails
      .slice(from)
      .filter(({ recipients }) => recipients.includes(to))
      .map(({ text }) => pattern.exec(decodeQuotedPrintable(text)))
      .find((match) => match !== null);
  await until(
    () => find() !== undefined,
    WITHIN_MS,
    () => `nothing for ${to} matches ${pattern}\n${pair.output()}`,
  );
  return find() ?? [];
}

async function exchangeMail(text: string): Promise<void> {
  const outgoing = compose(ANN, BOB, 'Lunch', text);
  await waitForMatchAfter(() => submit(pair.mailServer().port, outgoing), BOB, new RegExp(text));
  const incoming = { ...compose(BOB, ANN, 'Lunch', text), host: SERVICE };
  await waitForMatchAfter(() => submit(25, incoming), ANN, new RegExp(text));
}

async function followRedirects(visitor: Visitor, response: Response): Promise<Response> {
  const location = response.headers.get('location');
  return location
    ? followRedirects(visitor, await visitor.get(new URL(location, response.url).href))
    : response;
}

/** Signs in with an emailed code, reads the message, and replies. */
async function replyInWebmail(link: string, text: string): Promise<void> {
  const visitor = visitorAt(`https://${SERVICE}`);
  const [, code = ''] = await waitForMatchAfter(() => visitor.post(link, { send: 'email' }), MIA, CODE);
  const message = await followRedirects(visitor, await visitor.post(`${link}?code=email`, { code }));
  assert.ok((await message.text()).includes(SECRET));
  const editor = await followRedirects(visitor, await visitor.get(`${message.url}/answer`));
  const { form, action } = await filledForm(visitor, editor.url, { message: text });
  const send = async (): Promise<void> => {
    const sent = await visitor.post(action, form);
    assert.equal(sent.status, 303, await sent.text());
  };
  await waitForMatchAfter(send, ANN, new RegExp(text));
}

/** Either gateway may take the service address when the pair is formed, and the drill leaves it there. */
async function moveAddress(from: Member, to: Member): Promise<void> {
  await from.sealgate('system', 'run-level', 'draining', '--reason', 'test');
  await until(
    () =>
      pair
        .holders()
        .map(({ node }) => node)
        .join() === to.node,
    WITHIN_MS,
    pair.output,
  );
  await from.sealgate('system', 'run-level', 'running', '--reason', 'test');
  const isReady = async (): Promise<boolean> =>
    (await from.shell("curl --fail --silent --insecure --noproxy '*' https://127.0.0.1:8080/readyz")).code ===
    0;
  await until(isReady, WITHIN_MS, pair.output);
}

/** Runs a command that must fail without changing a setting or the membership of either machine. Returns its output. */
async function expectRefusal(gateway: Member, text: string): Promise<string> {
  const readState = () =>
    Promise.all(
      [pair.first, pair.second].map(async ({ settingsFile, admin }) => [
        readFileSync(settingsFile, 'utf8'),
        (await admin.query<{ members: { name: string }[] }>('cluster.status')).members.map(
          ({ name }) => name,
        ),
      ]),
    );
  const earlier = await readState();
  const { code, out, error } = await gateway.shell(text);
  assert.equal(code, 1, out + error);
  assert.deepEqual(await readState(), earlier);
  return error;
}

/** Makes the mistakes that the checks are for, and corrects them before the guide's own command runs. */
async function makeMistakes({ text }: GuideCommand): Promise<undefined> {
  const { first, second } = pair;
  if (text.includes('cluster init')) {
    const withAddress = (address: string): string => text.replace(HOSTS[SERVICE], address);
    assert.match(
      await expectRefusal(first, withAddress(HOSTS['mail.example.com'])),
      /192\.0\.2\.25 is in use by/,
    );
    assert.match(await expectRefusal(first, withAddress('198.51.100.10')), /in a subnet of this machine/);
    assert.match(
      await expectRefusal(first, `${text} --name other.example.com`),
      /not for other\.example\.com/,
    );
  }
  if (!text.includes('cluster join')) return;
  const setFirewall = (verb: 'add' | 'delete'): void => {
    first.machine.ip('rule', verb, 'to', HOSTS['gateway-2'], 'ipproto', 'tcp', 'dport', '8446', 'prohibit');
    second.machine.ip('rule', verb, 'to', HOSTS['gateway-1'], 'ipproto', 'tcp', 'dport', '2380', 'prohibit');
  };
  setFirewall('add');
  const findings = (await expectRefusal(second, text)).match(/Allow .*/g);
  assert.deepEqual(findings, [
    'Allow TCP port 2380 from gateway-2 to gateway-1.',
    'Allow TCP port 8446 from gateway-1 to gateway-2.',
  ]);
  setFirewall('delete');
  assert.match(
    await expectRefusal(second, `${text} --hostname ${first.hostname}`),
    /is the name of a member/,
  );
}

describeInOwnNetwork('the guide to a highly available pair', import.meta.filename, HOSTS, () => {
  let link = '';

  before(async () => {
    // Unlike a browser, `fetch` does not retry when a kept-alive connection leads to a gateway that has lost power.
    const originalFetch = fetch;
    globalThis.fetch = (url, init) =>
      originalFetch(url, { ...init, headers: { ...init?.headers, connection: 'close' } });
    pair = await guidePair();
  });
  after(() => pair?.remove());

  it('ends with a successful drill, after mistaken commands were refused without changing anything', async (t) => {
    const finished = await pair.follow(PAIR_GUIDE, { before: makeMistakes });
    for (const line of formatTranscript(finished).split('\n')) t.diagnostic(line);
    const drill = finished.at(-1)?.out ?? '';
    assert.match(drill, /^gateway-1 +Webmail +192\.0\.2\.10:443 .* gateway-2$/m);
    assert.match(drill, /^gateway-2 +Webmail +192\.0\.2\.10:443 .* gateway-1$/m);
    assert.match(drill, /passed/);
    assert.doesNotMatch(pair.first.output() + pair.second.output(), /ERR_SSL_HTTP_REQUEST/);
    assert.equal((await fetch(`https://${SERVICE}:8080/healthz`)).status, 200);
  });

  it('leaves nothing for the setup to change', async () => {
    const plan = JSON.parse(await pair.first.sealgate('setup', 'apply', '--dry-run', '--json'));
    assert.deepEqual(plan.settings, []);
    assert.equal(plan.webmailUrl, null);
    assert.equal(plan.authority, null);
  });

  it('carries mail in both directions, and by webmail', async () => {
    await exchangeMail('Before the failure');
    const secure = compose(ANN, MIA, '[secure] Results', SECRET);
    [, link = ''] = await waitForMatchAfter(() => submit(pair.mailServer().port, secure), MIA, LINK);
    assert.ok(!pair.mailboxes.mails.some(({ text }) => text.includes(SECRET)));
  });

  it('carries mail after the first gateway has lost power, including a webmail reply to the earlier message', async () => {
    const { first, second } = pair;
    await moveAddress(second, first);
    const hasCopy = async (): Promise<boolean> =>
      /^built-in-gateway-2 .* 1 +[\d.]+ GB$/m.test(await second.sealgate('webmail', 'servers'));
    await until(hasCopy, WITHIN_MS, pair.output);
    await first.powerOff();
    await until(() => pair.holders().includes(second), WITHIN_MS, pair.output);
    await exchangeMail('After the failure');
    await replyInWebmail(link, 'Thank you');
  });
});
