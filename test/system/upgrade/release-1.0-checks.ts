/** Uses what release 1.0.0 was the first to store. `child-open-released.ts` calls this on its running gateways. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { submit } from '#test/support/gateway/submit.ts';
import { until } from '#test/support/gateway/until.ts';
import { PROGRAM } from '#test/support/program.ts';
import type { Arrival } from './released-peers.ts';

const WAIT_MS = 180_000;
const SENDER = 'alice@example.org';

export interface OpenedSet {
  /** `NAME.json`, whose fields differ from one release to the next. */
  readonly expected: ReturnType<typeof JSON.parse>;
  /** The folder with the partners' files. */
  readonly files: string;
  readonly arrived: readonly Arrival[];
  /** Runs a command on the first gateway, and returns its output. */
  command(...words: string[]): Promise<string>;
}

interface Message {
  readonly from?: string;
  readonly to?: string;
  readonly subject?: string;
  readonly text?: string;
  readonly fields?: readonly string[];
  /** The name of a PNG file to attach. */
  readonly picture?: string;
}

const query = async (set: OpenedSet, ...words: string[]) => JSON.parse(await set.command(...words, '--json'));

async function arrivalFor({ arrived }: OpenedSet, to: string, since = 0): Promise<Arrival> {
  const find = (): Arrival | undefined => arrived.slice(since).find((arrival) => arrival.to === to);
  await until(
    () => find() !== undefined,
    WAIT_MS,
    () => `nothing arrives for ${to}`,
  );
  return find()!;
}

async function relay(
  set: OpenedSet,
  port: number,
  from: string,
  to: string,
  mail: string | Buffer,
): Promise<Arrival> {
  const since = set.arrived.length;
  await submit(port, { from, to: [to], mail });
  return arrivalFor(set, to, since);
}

const plainMessage = (to: string): string =>
  `From: ${SENDER}\r\nTo: ${to}\r\nSubject: Later\r\n\r\nHello\r\n`;

let strangers = 0;

/** How a message leaves: `plain`, or as a `webmail` notification. By default it goes to a new recipient without a key. */
async function sentAs(set: OpenedSet, message: Message): Promise<string> {
  strangers += 1;
  const { from = SENDER, to = `stranger-${strangers}@practice.example.org`, picture } = message;
  const { subject = 'Later', text = 'Lunch at noon?', fields = [] } = message;
  const lines = [`From: ${from}`, `To: ${to}`, `Subject: ${subject}`, ...fields];
  if (picture) {
    const base64 = readFileSync(join(set.files, picture), 'base64').replace(/.{76}/g, '$&\r\n');
    lines.push('MIME-Version: 1.0', 'Content-Type: multipart/mixed; boundary=next', '', '--next', '', text);
    lines.push(
      '--next',
      'Content-Type: image/png',
      'Content-Transfer-Encoding: base64',
      '',
      base64,
      '--next--',
    );
  } else lines.push('', text);
  const arrival = await relay(set, set.expected.ports.inside, from, to, `${lines.join('\r\n')}\r\n`);
  const unfolded = arrival.text.replaceAll('=\r\n', '');
  if (unfolded.includes(text)) return 'plain';
  return unfolded.includes('https://mail.example.org/') ? 'webmail' : unfolded;
}

async function appliesWizardRules(set: OpenedSet): Promise<void> {
  const { wizard, roots, ports } = set.expected;
  const { lists } = (await query(set, 'policy')).published.book;
  for (const [name, hash] of Object.entries(wizard.lists))
    assert.equal(
      createHash('sha256').update(JSON.stringify(lists[name])).digest('hex').slice(0, 16),
      hash,
      name,
    );
  for (const { what, sent, ...message } of wizard.messages)
    assert.equal(await sentAs(set, message), sent, what);
  const { file, from } = roots.signed.find(({ valid }: { valid: boolean }) => valid);
  const ticket = await relay(set, ports.outside, from, wizard.tickets, readFileSync(join(set.files, file)));
  assert.match(ticket.text, /signature=valid/);
  assert.doesNotMatch(ticket.text, /^content-type:.*pkcs7/im);
}

/** Only the stored mark ties these replies to their conversation: they have no keyword, and another subject. */
async function protectsConversations(set: OpenedSet): Promise<void> {
  const replyTo = (id: string, to?: string): Promise<string> =>
    sentAs(set, { to, fields: [`In-Reply-To: ${id}`] });
  // A gateway that is still catching up encrypts every reply.
  await until(
    async () => (await replyTo(`<lunch-${strangers}@example.org>`)) === 'plain',
    WAIT_MS,
    () => 'a reply in an ordinary conversation is encrypted',
  );
  for (const { what, id, partner } of set.expected.conversations)
    assert.equal(await replyTo(id, partner), 'webmail', what);
}

async function opensBuiltInWebmail({ expected: { builtIn, webmail } }: OpenedSet): Promise<void> {
  for (const port of builtIn.ports) {
    const base = `http://127.0.0.1:${port}`;
    let messages = '';
    const isShown = async (): Promise<boolean> => {
      const body = new URLSearchParams({ address: webmail.address, password: builtIn.password });
      const signedIn = await fetch(`${base}/sign-in`, { method: 'POST', body, redirect: 'manual' });
      const cookie = signedIn.headers
        .getSetCookie()
        .map((line) => line.split(';')[0])
        .join('; ');
      const read = async (path: string): Promise<string> =>
        (await fetch(`${base}/${path}`, { headers: { cookie } })).text();
      for (const path of new Set((await read('inbox')).match(/letters\/[\w.-]+/g)))
        messages += await read(`${path}/message.eml`);
      return messages.includes(builtIn.shows[0]);
    };
    await until(isShown, WAIT_MS, () => `webmail on port ${port} shows only: ${messages}`);
  }
}

/** Each route needs its secret, the CA of the token server and that of the mail server. */
async function usesOAuthRoutes(set: OpenedSet): Promise<void> {
  const { oauth, ports } = set.expected;
  for (const [to, login] of Object.entries(oauth.logins)) {
    const arrival = await relay(set, ports.inside, SENDER, to, plainMessage(to));
    assert.equal(`user=${arrival.login?.replace(':', ':auth=Bearer ')}`, login);
  }
}

async function keepsTlsDistrust(set: OpenedSet): Promise<void> {
  const { ports, tlsRoots } = set.expected;
  const { trusted, distrusted } = tlsRoots;
  // A later list of public roots rightly drops the two example roots. The distrust has to outlast that.
  if (!(await set.command('roots', 'list', '--tls', '--json')).includes(trusted.id)) {
    await set.command(
      'roots',
      'update',
      join(set.files, 'tls-roots.csv'),
      '--tls',
      '--force',
      '--reason',
      'test',
    );
    await set.command('roots', 'trust', trusted.id, '--reason', 'test');
  }
  await relay(set, ports.inside, SENDER, trusted.to, plainMessage(trusted.to));
  await submit(ports.inside, { from: SENDER, to: [distrusted.to], mail: plainMessage(distrusted.to) });
  const hasArrived = (): boolean => set.arrived.some(({ to }) => to === distrusted.to);
  await until(
    async () =>
      hasArrived() || (await query(set, 'trace', '--to', distrusted.to, '--state', 'deferred')).length > 0,
    WAIT_MS,
    () => 'the server below the distrusted root is not tried',
  );
  assert.equal(hasArrived(), false);
}

async function acceptsAddInTokens({ expected: { addIn, sites } }: OpenedSet): Promise<void> {
  const to = ['bob@partner.example.org', 'paula@practice.example.org'];
  for (const { what, from, token, results } of addIn) {
    let response!: Response;
    const isAnswered = async (): Promise<boolean> => {
      response = await fetch(`http://127.0.0.1:${sites['answer.example.org']}/add-in/api/preview`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
        body: JSON.stringify({ from, to, cc: [], bcc: [], subject: 'Later', encrypt: true }),
      });
      return ![429, 503].includes(response.status);
    };
    await until(isAnswered, WAIT_MS, () => `the add-in gets status ${response.status}`);
    const { error, recipients } = (await response.json()) as {
      error?: string;
      recipients: { result: string }[];
    };
    assert.deepEqual(error ?? recipients.map(({ result }) => result !== 'unencrypted'), results, what);
  }
}

/** Rejects unless the proof is unchanged, signed below the root of that time, and covers the attachment. */
async function verifyProof({ files }: OpenedSet, name: string): Promise<string> {
  const args = [PROGRAM, 'audit', 'verify-delivery', name, 'contract.bin', '--ca', 'root.pem'];
  return (await promisify(execFile)(process.execPath, args, { cwd: files })).stdout;
}

/** The release had deferred the message, so this version signs the evidence that it left. */
async function issuesPendingProof(set: OpenedSet): Promise<void> {
  const recipient: string = set.expected.proofs.deferred.to;
  const findProof = (): string | undefined =>
    set.arrived
      .filter(({ to, text }) => to === SENDER && text.replaceAll('=\r\n', '').includes(recipient))
      .map(({ text }) => /^content-type: application\/pdf.*?\r\n\r\n([\w+/=\r\n]+)/ims.exec(text)?.[1])
      .find((base64) => base64 !== undefined);
  await until(
    () => findProof() !== undefined,
    WAIT_MS,
    () => `no proof of delivery to ${recipient}`,
  );
  writeFileSync(join(set.files, 'later-proof.pdf'), findProof()!, 'base64');
  assert.ok((await verifyProof(set, 'later-proof.pdf')).includes(recipient));
}

export async function usesRelease1Data(set: OpenedSet): Promise<void> {
  const { answers, proofs } = set.expected;
  for (const command of ['setup show', 'policy pictures', 'add-in show', 'alerts list'].filter(
    (name) => name in answers,
  ))
    assert.partialDeepStrictEqual(await query(set, ...command.split(' ')), answers[command], command);
  await appliesWizardRules(set);
  await protectsConversations(set);
  await opensBuiltInWebmail(set);
  await usesOAuthRoutes(set);
  await keepsTlsDistrust(set);
  await acceptsAddInTokens(set);
  assert.ok((await verifyProof(set, 'proof.pdf')).includes(proofs.recipient));
  await issuesPendingProof(set);
}

/** The standby has not started, so all that is found of it comes from the voter's copies and from the vault. */
export async function outlivesStandby(set: OpenedSet): Promise<void> {
  const { standby, proofs } = set.expected;
  await arrivalFor(set, proofs.deferred.to);
  await issuesPendingProof(set);
  await set.command('approvals', 'protect', 'off', '--reason', 'test'); // A replay would need an approval.
  const { recipients } = await query(set, 'trace', standby.finished, '--replay');
  assert.deepEqual(
    recipients.map(({ recipient, differences }: Record<string, unknown>) => [recipient, differences]),
    standby.recipients.map((recipient: string) => [recipient, []]),
  );
  assert.partialDeepStrictEqual(await query(set, 'ca', 'pending'), standby.answers['ca pending']);
  await usesOAuthRoutes(set);
}
