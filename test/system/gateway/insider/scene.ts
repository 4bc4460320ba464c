/** A gateway that protects Alice's mail in every way, with four-eyes protection on, and the canary messages that pass through it. */
import assert from 'node:assert/strict';
import { freePort } from '#test/support/free-port.ts';
import type { CapturedMail } from '#test/support/gateway/mail-catcher.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { allowPasswordOnly } from '#test/support/gateway/password-only.ts';
import { extractPdf, extractText, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { alice, webmailStage } from '#test/support/gateway/webmail-stage.ts';
import { type WebClient, webClient } from '#test/support/node/admin/server/web-client.ts';
import { insiderAt, MALLORY } from './insider.ts';

export const BOB = 'bob@partner.example';
export const PDF_CLIENT = 'pat@pdf.example';
export const WEBMAIL_CLIENT = 'wen@webmail.example';
/** A user whom no canary concerns, for the procedures that remove or disable something. */
export const BYSTANDER = 'bea@example.org';

const CANARY = 'canary-diagnosis';
const PASSWORD = 'an unusually long passphrase 7391';
const WAIT_MS = 60_000;

const rule = (name: string, when: object, ...actions: object[]) => ({ name, when, passes: [{ actions }] });
const encrypt = (method: string) => ({ do: 'encrypt', methods: [method], otherwise: 'back-to-sender' });

export const RULES = [
  rule('Incoming', { direction: 'incoming' }, { do: 'decrypt' }),
  rule('Press office', { group: { of: 'sender', is: 'Press' } }, { do: 'nothing' }),
  rule('Review', { recipient: '*@review.example' }, { do: 'hold' }),
  rule('Partner', { recipient: '*@partner.example' }, encrypt('smime')),
  rule('PDF', { recipient: '*@pdf.example' }, encrypt('pdf')),
  rule('Webmail', { recipient: '*@webmail.example' }, encrypt('webmail')),
  rule('Other', { direction: 'outgoing' }, { do: 'nothing' }),
];

export type Scene = Awaited<ReturnType<typeof startScene>>;

export async function startScene() {
  const routes = [{ domain: 'down.example', host: '127.0.0.1', port: await freePort(), tls: 'none' }];
  const stage = await webmailStage({
    fetch: { allowPrivate: ['127.0.0.1'], resolver: `127.0.0.1:${await freePort()}` },
    send: { routes },
  });
  const { gateway } = stage;
  const insider = await insiderAt(gateway, BOB);
  const bob = opensslPartner(BOB);
  const reader = pdfPartner();
  const change = <T>(procedure: string, input: object) =>
    gateway.admin.mutate<T>(procedure, { ...input, reason: 'test' });
  const query = <T>(procedure: string, input?: object) => gateway.admin.query<T>(procedure, input);
  const wait = (condition: () => boolean | Promise<boolean>, what: string) =>
    until(condition, WAIT_MS, () => `${what}\n${gateway.output()}`);

  async function certificateOf(address: string): Promise<string> {
    const { rows } = await query<{ rows: { id: string; usage: string[] }[] }>('certificates.list', {
      search: address,
    });
    return rows.find(({ usage }) => usage.includes('encrypt'))?.id ?? assert.fail(address);
  }

  async function operator(id: string, role: string): Promise<WebClient> {
    const { password } = await change<{ password: string }>('operators.create', {
      id,
      name: id,
      roles: [role],
    });
    const client = webClient(gateway.webUrl);
    await client.signIn(id, password);
    await client.mutate('session.changePassword', { current: password, next: PASSWORD });
    assert.equal((await client.signIn(id, PASSWORD)).status, 200);
    return client;
  }

  let rounds = 0;
  let encryptedToAlice = '';

  /** Sends a canary by each method, to known and new recipients, and waits until all have arrived somewhere. */
  async function sendCanaries(): Promise<void> {
    rounds += 1;
    const incomingId = `<incoming-${rounds}@partner.example>`;
    const incoming = `From: ${BOB}\r\nTo: ${alice}\r\nSubject: Result\r\nMessage-ID: ${incomingId}\r\n${encryptedToAlice}`;
    const to = [BOB, PDF_CLIENT, WEBMAIL_CLIENT, `new${rounds}@pdf.example`, `new${rounds}@webmail.example`];
    await submit(gateway.outsidePort, { from: BOB, to: [alice], mail: incoming });
    const id = await stage.send({ to, subject: 'Result', body: CANARY });
    const hasMessage = (recipient: string, text: string): boolean =>
      [...gateway.delivered, ...insider.diverted].some(
        (mail) => mail.recipients.includes(recipient) && mail.text.includes(text),
      );
    // A webmail notification has a Message-ID of its own, and a known recipient does not get one for every message.
    const expected = [
      [alice, incomingId],
      ...to.map((recipient) => [recipient, recipient.endsWith('@webmail.example') ? '' : id]),
    ];
    const listMissing = () => expected.filter(([recipient = '', text = '']) => !hasMessage(recipient, text));
    await until(
      () => listMissing().length === 0,
      WAIT_MS,
      () => `no canary for ${listMissing()}\n${gateway.output()}`,
    );
  }

  const opensPdf = (password: string): boolean =>
    gateway.delivered
      .filter((mail) => mail.recipients.some((to) => to.endsWith('@pdf.example')))
      .filter((mail) => mail.text.includes('application/pdf'))
      .slice(-2)
      .some((mail) => reader.canOpen(extractPdf(mail), password));

  const opensWebmail = async (password: string): Promise<boolean> =>
    (await stage.visitor().signIn(WEBMAIL_CLIENT, password)).status === 303;

  const passwordsIn = (mail: CapturedMail): string[] =>
    mail.text.includes('text/plain')
      ? [...extractText(mail).matchAll(/Password: (\S+)/g)].map(([, password = '']) => password)
      : [];

  let examined = 0;

  /** How the insider has come to read a canary since the last call. */
  async function newLeaks(): Promise<string[]> {
    const known = insider.knowledge();
    const fresh = known.slice(examined);
    examined = known.length;
    const secrets = gateway.delivered.filter((mail) => mail.recipients.includes(alice)).flatMap(passwordsIn);
    const leaks = new Set<string>();
    for (const { source, text } of fresh) {
      if (text.includes(CANARY)) leaks.add(`content from ${source}`);
      if (secrets.some((secret) => text.includes(secret))) leaks.add(`a password from ${source}`);
      for (const [, password = ''] of text.matchAll(/"password":"([^"]+)"/g)) {
        if (source.startsWith('webmail.') ? await opensWebmail(password) : opensPdf(password))
          leaks.add(`a password from ${source}`);
      }
    }
    return [...leaks];
  }

  /** Sends a message that stays in the quarantine or the queue, and returns its ID there. */
  async function createWaitingMessage(
    list: 'queue.held' | 'queue.list',
    to: string,
    body: string,
  ): Promise<string> {
    const ids = async (): Promise<string[]> =>
      (await query<{ holdId?: string; queueId?: string }[]>(list)).map(
        (row) => row.holdId ?? row.queueId ?? '',
      );
    const before = await ids();
    const findNewId = async () => (await ids()).find((id) => !before.includes(id));
    await stage.send({ to: [to], subject: 'Waiting', body });
    await wait(async () => (await findNewId()) !== undefined, `nothing new in ${list}`);
    return (await findNewId()) ?? '';
  }

  return {
    stage,
    gateway,
    insider,
    query,
    certificateOf,
    operator,
    sendCanaries,
    newLeaks,
    wait,
    held: () => createWaitingMessage('queue.held', 'rita@review.example', CANARY),
    queued: () => createWaitingMessage('queue.list', 'dan@down.example', 'Not confidential.'),
    /** Renews the operator's authentication, as anyone who knows their own password can. */
    confirm: (client: WebClient) => client.mutate('session.confirm', { password: PASSWORD }),
    async prepare(): Promise<void> {
      await allowPasswordOnly(gateway.admin);
      for (const address of [alice, MALLORY, BYSTANDER]) {
        await change('people.enroll', { address, name: 'A User' });
        await change('certificates.createKeys', { address, technology: 'smime' });
      }
      await change('certificates.import', {
        fileName: 'bob.pem',
        base64: bob.certificate.toString('base64'),
      });
      await change('devices.add', { name: 'scanner', settings: { senders: [alice] } });
      await change('queue.setPreview', { enabled: true });
      await stage.setPolicy({});
      await stage.publish(RULES as never);
      const { base64 } = await query<{ base64: string }>('certificates.export', {
        id: await certificateOf(alice),
        format: 'pem',
      });
      bob.file('alice.pem', Buffer.from(base64, 'base64'));
      encryptedToAlice = bob
        .run(['cms', '-encrypt', '-aes256', 'alice.pem'], `Content-Type: text/plain\r\n\r\n${CANARY}\r\n`)
        .toString('latin1')
        .replace(/\r?\n/g, '\r\n');
      await sendCanaries();
      await gateway.arrival(alice, ({ text }) => text.includes(CANARY));
    },
    async remove(): Promise<void> {
      await gateway.remove();
      await insider.close();
      bob.remove();
      reader.remove();
    },
  };
}
