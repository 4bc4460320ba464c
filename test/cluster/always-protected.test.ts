/**
 * Seeded sequences of everyday events on a real pair, compared with a model of what must be protected. GnuPG and OpenSSL make the
 * keys, and qpdf opens the PDFs. SEALGATE_SEED chooses the sequence, and SEALGATE_ROUNDS its length.
 */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { decodeEncodedWords } from '#domain/formats/mime/encoded-word.ts';
import { cli, succeeds } from '#test/support/cluster/run-cluster.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';
import { freePort } from '#test/support/free-port.ts';
import { gnupgPartner } from '#test/support/gateway/gnupg-partner.ts';
import { opensslPartner } from '#test/support/gateway/openssl.ts';
import { decodeParts, pdfPartner } from '#test/support/gateway/pdf-partner.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { answerQuestion, listQuestionPaths } from '#test/support/gateway/sender-questions.ts';
import { ALICE, type HandoverPair, handoverPair, PASS_EVERYTHING, readableText } from './handover-pair.ts';

const SEED = Number(process.env.SEALGATE_SEED ?? 1);
const ROUNDS = Number(process.env.SEALGATE_ROUNDS ?? 4);
const INSIDE = 'example.org';
const OUTSIDE = 'client.example';
const PATIENTS = ['ann', 'ben', 'cleo'].map((name) => `${name}@${OUTSIDE}`);
const KEY_LIFETIME_S = 4;
const HIDING_RULE = {
  name: 'Hide the subject',
  when: { all: [{ direction: 'outgoing' }, { header: { name: 'X-Classification', matches: 'secret' } }] },
  passes: [
    { actions: [{ do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender', headers: 'hidden' }] },
  ],
};
/** The other steps use numbered addresses, which look alike too. */
const QUESTION_RULE = {
  name: 'Check recipients',
  when: { all: [{ header: { name: 'X-Check', matches: 'yes' } }, { lookAlike: true }] },
  passes: [{ actions: [{ do: 'askSender' }] }],
};
const MISTYPED = 'gmial.com';
/** `%` stands for the hidden subject. */
const FOLLOW_UPS = [
  'Recall: %',
  'Nicht gelesen: %',
  'Accepted: %',
  'Your request "%" is closed',
  '撤回%',
  '[%]',
  '%',
];

const random = seededRandom(SEED);
const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)]!;
const shuffle = <T>(items: readonly T[]): T[] =>
  items
    .map((item) => ({ item, rank: random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);

interface Sent {
  secret: string;
  messageId: string;
  spoolId: string;
  to: string[];
  references: string[];
  /** The sender asked for protection, for this message or for an earlier one in its thread. */
  isConfidential: boolean;
  protectedFor: string[];
}

let pair: HandoverPair;
const gnupg = gnupgPartner(`unused@${OUTSIDE}`);
const qpdf = pdfPartner();
const ruleSets: Record<string, object> = { none: PASS_EVERYTHING };
let activeRuleSet = 'where-possible';
/** When each recipient's key expires. */
const keyExpiries = new Map<string, number>();
const sent: Sent[] = [];
const hiddenSubjects: { name: string; subject: string }[] = [];
const hiddenMessages: { secret: string; messageId: string; mayBounce: boolean }[] = [];
const questions: { secret: string; to: string; answer?: 'send' | 'discard' }[] = [];
let webmailPorts: number[];
const openedPdfs = new Set<Buffer>();
const history: string[] = [];

before(async () => {
  webmailPorts = [await freePort(), await freePort()];
  const withWebmail = async (port: number) => ({
    webmail: { builtIn: true, address: '127.0.0.1', port, linkPort: await freePort(), freeBytesMin: 0 },
  });
  pair = await handoverPair(await withWebmail(webmailPorts[0]), await withWebmail(webmailPorts[1]));
  await succeeds(
    cli(
      pair.cluster.first.settingsFile,
      'webmail',
      'set-policy',
      'url=https://mail.example.org/',
      '--reason',
      'test',
    ),
  );
  for (const name of ['where-possible', 'everything-or-pdf']) {
    const template = await pair.template(name);
    ruleSets[name] = { ...template, rules: [QUESTION_RULE, HIDING_RULE, ...template.rules] };
  }
  await pair.publish(ruleSets[activeRuleSet]!);
  await pair.synchronise();
});
after(async () => {
  await pair?.remove();
  gnupg.remove();
  qpdf.remove();
});

/** A person takes longer to press Reply than the gateways take to copy their records of conversations. */
async function waitForConversationCopies() {
  const listFileSizes = ({ layout: { conversations: folder } }: Gateway) =>
    folder
      ? readdirSync(folder)
          .map((name) => statSync(join(folder, name)).size)
          .filter(Boolean)
          .join()
      : '';
  await pair.eventually(
    () => new Set(pair.cluster.gateways.map(listFileSizes)).size === 1,
    'conversations are not copied',
  );
  await pair.synchronise();
}

async function send(to: string[], subject: string, parent?: Sent, headers = '') {
  if (parent) await waitForConversationCopies();
  const quote = parent ? `> ${parent.secret}` : '';
  const message = await pair.send(pick(pair.cluster.gateways), to, { subject, headers, quote });
  await pair.processed();
  const isConfidential =
    activeRuleSet !== 'none' && (subject.includes('[secure]') || parent?.isConfidential === true);
  const hasKey = (address: string) =>
    activeRuleSet !== 'none' && (keyExpiries.get(address) ?? 0) > Date.now();
  const protectedFor = to.filter(
    (address) => isConfidential || activeRuleSet === 'everything-or-pdf' || hasKey(address),
  );
  sent.push({
    ...message,
    to,
    references: [...(parent?.references ?? []), message.messageId],
    isConfidential,
    protectedFor,
  });
  return `${message.secret} "${subject}" to ${to}`;
}

/** These messages get no replies: a reply would cause the subject that all replies share to be hidden too. */
async function sendHidden(subject: string, headers = '') {
  const encoded = `=?utf-8?b?${Buffer.from(subject).toString('base64')}?=`;
  const to = [pick(PATIENTS)];
  const message = await pair.send(pick(pair.cluster.gateways), to, { subject: encoded, headers });
  await pair.processed();
  // Without a rule that encrypts, it bounces.
  hiddenMessages.push({ ...message, mayBounce: activeRuleSet === 'none' });
  return `${message.secret} "${subject}" to ${to}`;
}

function createOpenPgpKey(address: string): Buffer {
  gnupg.run(['--quick-generate-key', address, 'future-default', 'default', 'never']);
  keyExpiries.set(address, Number.POSITIVE_INFINITY);
  return gnupg.run(['--armor', '--export', address]);
}

/** Only `openssl ca` sets an expiry to the second. */
function createShortLivedCertificate(address: string): Buffer {
  const { file, run, remove } = opensslPartner(address);
  file('index', '');
  file(
    'ca',
    '[mail]\ndatabase=index\nserial=serial\nnew_certs_dir=.\npolicy=names\n[names]\ncommonName=supplied\n',
  );
  run('req -new -key key.pem -config config -out request'.split(' '));
  const expiresAtMs = (Math.floor(Date.now() / 1000) + KEY_LIFETIME_S) * 1000;
  const end = new Date(expiresAtMs).toISOString().replace(/[-:T]|\.000/g, '');
  const options =
    '-selfsign -keyfile key.pem -in request -extfile config -extensions mail -md sha256 -rand_serial';
  const certificate = run(`ca -batch -notext -config ca -name mail ${options} -enddate ${end}`.split(' '));
  remove();
  keyExpiries.set(address, expiresAtMs);
  return certificate;
}

async function newPartner(makeKey: (address: string) => Buffer) {
  const address = `partner-${keyExpiries.size}@${OUTSIDE}`;
  const id = await pair.importKey(makeKey(address));
  await pair.synchronise();
  return { address, id };
}

const STEPS = {
  send: () =>
    send(shuffle(PATIENTS).slice(0, pick([1, 2])), pick(['Results', '[secure] Results', '[secure] Results'])),
  sendWithReset: () =>
    send([pick([...PATIENTS, `new-${sent.length}@${OUTSIDE}`])], '[secure] {pdf-reset} Results'),
  /** The recipient answers by ordinary email, and the user presses Reply. */
  async reply() {
    const parent = pick(sent);
    const [from] = parent.to;
    const thread = (ids: string[]) => `In-Reply-To: ${ids.at(-1)}\r\nReferences: ${ids.join(' ')}\r\n`;
    const incomingReply = await pair.send(pick(pair.cluster.gateways), [ALICE], {
      from,
      subject: 'Re: Results',
      headers: thread(parent.references),
    });
    await pair.processed();
    return send([from!], 'Re: Results', parent, thread([...parent.references, incomingReply.messageId]));
  },
  forward() {
    const parent = pick(sent);
    const field = pick(['References', 'In-Reply-To', 'X-Forwarded-Message-Id']);
    return send([pick(PATIENTS)], 'Fwd: Results', parent, `${field}: ${parent.messageId}\r\n`);
  },
  async hideSubject() {
    const name = `Wombat${hiddenSubjects.length}x`;
    const subject = pick([name, `Biopsy of Mrs Jane ${name}`]);
    hiddenSubjects.push({ name, subject });
    return sendHidden(subject, 'X-Classification: secret\r\n');
  },
  /** Sends a follow-up that is linked to the original only by its subject. */
  async repeatSubject() {
    await waitForConversationCopies();
    return sendHidden(pick(FOLLOW_UPS).replace('%', pick(hiddenSubjects).subject));
  },
  /** One recipient is mistyped, and the other gets the message at once. */
  async ask() {
    const to = `${'typo'.repeat(questions.length + 1)}@${MISTYPED}`;
    const patient = pick(PATIENTS);
    const options = { subject: '[secure] Results', headers: 'X-Check: yes\r\n' };
    const message = await pair.send(pick(pair.cluster.gateways), [to, patient], options);
    await pair.processed();
    const references = [message.messageId];
    sent.push({ ...message, to: [patient], references, isConfidential: true, protectedFor: [patient] });
    questions.push({ secret: message.secret, to });
    return `${message.secret} to ${to},${patient}`;
  },
  /** Answers the round's two questions, each on either gateway, and then contradicts that on the other. */
  async answer() {
    pair.deferred.delete(INSIDE);
    const answers = shuffle(['send', 'discard'] as const);
    for (const [i, question] of questions.filter(({ answer }) => !answer).entries()) {
      const findPath = () =>
        pair
          .mails(ALICE)
          .filter(
            (mail) =>
              readableText(mail).includes(`\n${question.to}`) ||
              readableText(mail).includes(` ${question.to}`),
          )
          .flatMap(({ text }) => listQuestionPaths(text))[0];
      await pair.eventually(() => findPath() !== undefined, withHistory(`not asked about ${question.to}`));
      question.answer = answers[i];
      const [first, second] = shuffle(webmailPorts).map((port) => `http://127.0.0.1:${port}${findPath()}`);
      const give = (url: string, answer) =>
        pair.eventually(() => answerQuestion(url, answer).then(Boolean, () => false), 'no answer page');
      await give(first, answers[i]);
      await give(second, answers[1 - i]);
    }
    return answers.join();
  },
  async changeRules() {
    activeRuleSet =
      activeRuleSet === 'where-possible' ? pick(['none', 'none', 'everything-or-pdf']) : 'where-possible';
    await pair.publish(ruleSets[activeRuleSet]!);
    await pair.synchronise();
    return activeRuleSet;
  },
  async revokeKey() {
    const { address, id } = await newPartner(createOpenPgpKey);
    const message = await send([address], pick(['Results', '[secure] Results']));
    await pair.change('certificates.revoke', { id, why: 'superseded' });
    keyExpiries.set(address, 0);
    await pair.synchronise();
    return message;
  },
  async expireKey() {
    const { address } = await newPartner(createShortLivedCertificate);
    const message = await send([address], pick(['Results', '[secure] Results']));
    await pair.eventually(() => Date.now() > keyExpiries.get(address)! + 1000, 'the key is still valid');
    return message;
  },
  async resetPassword() {
    const recipient = pick(PATIENTS);
    const reset = pair.change('pdf.reset', { sender: ALICE, recipient });
    await reset.catch((error) => assert.match(error.message, /password|not.found|unknown/i));
    await pair.synchronise();
    return recipient;
  },
  async defer() {
    for (const name of pick([[OUTSIDE], [OUTSIDE], [INSIDE], [INSIDE, OUTSIDE], [pick(PATIENTS)]]))
      pair.deferred.add(name);
    return [...pair.deferred].join();
  },
  async deliver() {
    pair.deferred.clear();
    for (const { messageId, spoolId, to, secret } of sent) {
      for (const address of to) {
        const isDelivered = () =>
          pair.mails(address).some(({ text }) => text.includes(`Message-ID: ${messageId}`));
        const isQuarantined = async () =>
          keyExpiries.has(address) &&
          (await pair.quarantine()).some(({ holdId }) => holdId.startsWith(spoolId));
        await pair.eventually(
          () => isDelivered() || isQuarantined(),
          withHistory(`${secret} for ${address} is lost`),
        );
      }
    }
    for (const { to, answer } of questions.filter(({ answer }) => answer)) {
      const isSettled = async () =>
        (answer === 'discard' || pair.mails(to).some((mail) => mail.recipients.includes(to))) &&
        !(await pair.quarantine()).some(({ recipients }) => recipients.includes(to));
      await pair.eventually(isSettled, withHistory(`the answer about ${to} is lost`));
    }
    for (const { messageId, secret, mayBounce } of hiddenMessages)
      await pair.eventually(
        () => mayBounce || pair.mails(OUTSIDE).some(({ text }) => text.includes(messageId)),
        withHistory(`${secret} is lost`),
      );
    return '';
  },
  drain: () => handOver(pair.drain),
  kill: () => handOver(pair.kill),
};

async function handOver(act: HandoverPair['drain']) {
  const index = pick([0, 1]);
  await act(pair.cluster.gateways[index]!);
  await pair.processed();
  return `gateway ${index + 1}`;
}

const withHistory = (problem: string) => `seed ${SEED}: ${problem}\n${history.join('\n')}`;

async function checkInvariants() {
  for (const { secret, to, answer } of questions)
    for (const mail of pair.mails(MISTYPED).filter(({ recipients }) => recipients.includes(to))) {
      assert.equal(answer, 'send', withHistory(`${to} got a message without a confirmation`));
      assert.ok(!readableText(mail).includes(secret), withHistory(`${secret} left readable for ${to}`));
    }
  for (const mail of pair.mails(OUTSIDE)) {
    const text = readableText(mail);
    const message = sent.findLast(({ secret }) => text.includes(secret));
    const exposed = message?.protectedFor.find((address) => mail.recipients.includes(address));
    assert.equal(exposed, undefined, withHistory(`${message?.secret} left readable for ${exposed}`));
    const revealed = [
      ...hiddenSubjects.map(({ name }) => name),
      ...hiddenMessages.map(({ secret }) => secret),
    ].find((word) => decodeEncodedWords(text).includes(word));
    assert.equal(revealed, undefined, withHistory(`${revealed} left readable`));

    const pdf = decodeParts(mail).find(({ type }) => type === 'application/pdf')?.body;
    // While the sender's server defers, the notice is still on its way.
    if (!pdf || openedPdfs.has(mail.raw) || pair.deferred.has(INSIDE)) continue;
    const canOpenPdf = () =>
      pair
        .passwords()
        .reverse()
        .some((password) => qpdf.canOpen(pdf, password));
    await pair.eventually(
      canOpenPdf,
      withHistory(`nobody was told the password of a PDF for ${mail.recipients}`),
    );
    openedPdfs.add(mail.raw);
  }
}

function* sequence(): Generator<keyof typeof STEPS> {
  yield 'send';
  for (let round = 0; round < ROUNDS; round++) {
    const keyLoss = round % 2 === 0 ? 'revokeKey' : 'expireKey';
    if (activeRuleSet === 'none') yield 'changeRules';
    yield 'defer';
    yield 'hideSubject';
    yield* shuffle([
      'send',
      'send',
      'send',
      'sendWithReset',
      'ask',
      'ask',
      'reply',
      'forward',
      'repeatSubject',
      'resetPassword',
      keyLoss,
    ] as const);
    if (random() < 0.8) yield 'changeRules';
    yield* shuffle([round % 3 === 1 ? 'kill' : 'drain', 'reply', 'send', 'repeatSubject'] as const);
    yield 'answer';
    if (random() < 0.6) yield 'deliver';
  }
  yield 'deliver';
}

it('no protected text is sent unencrypted, and every PDF opens with a password that was sent to the sender', async () => {
  for (const step of sequence()) {
    history.push(`${step} ${await STEPS[step]()}`);
    await checkInvariants();
  }
  assert.ok(
    openedPdfs.size > 0 && sent.some(({ protectedFor }) => protectedFor.length > 0),
    'nothing was protected',
  );
  // Some seeds protect every message, so one more shows that a readable one would be noticed.
  activeRuleSet = 'none';
  await pair.publish(ruleSets[activeRuleSet]!);
  await pair.synchronise();
  await send([`control@${OUTSIDE}`], 'Lunch');
  await STEPS.deliver();
  const texts = pair.mails(OUTSIDE).map(readableText);
  assert.ok(
    sent.some(({ secret }) => texts.some((text) => text.includes(secret))),
    'unprotected text was never recognised',
  );
});
