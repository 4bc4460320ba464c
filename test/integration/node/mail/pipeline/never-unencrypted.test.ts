/**
 * If a rule requires encryption, no readable copy of the message is queued, whatever fails after the decision: missing
 * or wrong keys, an unresponsive process, or refused time stamps. Nor is a message sent unencrypted because it only
 * looks exempt.
 */

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import * as fc from 'fast-check';
import { toOctets } from '#domain/formats/mime/octets.ts';
import { concatChunks } from '#domain/formats/mime/text.ts';
import type { SpoolHeader } from '#domain/formats/smtp/envelope.ts';
import { buildLetterhead } from '#domain/partners/pdf/template-letterhead.ts';
import { EMPTY_TEMPLATE } from '#domain/partners/pdf/template-record.ts';
import { isLocked } from '#domain/policy/analysis/preview-result.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { createDocumentProcesses } from '#node/formats/inspection/document-processes.ts';
import type { DocumentRequest } from '#node/formats/inspection/port.ts';
import { classify } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { FactsRequest, FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { PipelinePorts } from '#node/mail/pipeline/contracts/ports.ts';
import type { RewrittenMail } from '#node/mail/pipeline/contracts/rewritten-mail.ts';
import { decryptMessage } from '#node/mail/pipeline/decrypt/decrypt.ts';
import { enqueueMessage } from '#node/mail/pipeline/enqueue/enqueue.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { planWithFloors } from '#node/mail/pipeline/plan/decide.ts';
import { withContentFindings } from '#node/mail/pipeline/plan/search-content.ts';
import { withTlsFacts } from '#node/mail/pipeline/plan/tls-facts.ts';
import { protectMessage } from '#node/mail/pipeline/protect/protect.ts';
import { rewriteGroups } from '#node/mail/pipeline/rewrite/rewrite.ts';
import { previewDraft } from '#node/mail/protect/partners/add-in/preview-draft.ts';
import { buildQueueId } from '#node/storage/queue/queue-header.ts';
import type { QueueCopy } from '#node/storage/queue/queue-writer.ts';
import { originalFilePath } from '#node/storage/queue/tls-fallback.ts';
import { newBoxKey } from '#node/storage/spool/sealed-box.ts';
import { fuzzSeed } from '#test/support/fault/mutation.ts';
import {
  calendar,
  type Disguises,
  disguises,
  part,
} from '#test/support/node/mail/pipeline/disguised-messages.ts';
import { CERTIFICATE, factsAbout } from '#test/support/node/mail/pipeline/known-users.ts';
import { sendFolder } from '#test/support/node/mail/send/running-send.ts';

const SEED = fuzzSeed(20_261_220);
const RUNS = 250;
const SECRET = 'the price is 4711';
const HEADER = 'From: alice@example.org\r\nTo: bob@partner.example\r\nSubject: Offer\r\n';
const MAIL = `${HEADER}\r\n${SECRET}\r\n`;
const TO = ['bob@partner.example', 'pat@partner.example', 'nobody@partner.example'];

/** Bob's key, which cannot be used for encryption. */
const ED25519 = Buffer.from(
  [
    'MIIBMjCB5aADAgECAhR2EBw0B/YXFGI9GS6HI+WQidS0PjAFBgMrZXAwDjEMMAoGA1UEAwwDQm9iMCAXDTI2MTIyMDE1NTMzNVoYDzIxMjYxMT',
    'I2MTU1MzM1WjAOMQwwCgYDVQQDDANCb2IwKjAFBgMrZXADIQDlGV12pJzQZBqHDJi3K6U3fJQ16f5YNM53JUoWbg2DNKNTMFEwHQYDVR0OBBYE',
    'FPU+W8MarSTpKKpDhYFDAA8cgviXMB8GA1UdIwQYMBaAFPU+W8MarSTpKKpDhYFDAA8cgviXMA8GA1UdEwEB/wQFMAMBAf8wBQYDK2VwA0EAvk',
    '8D7IZK5Ik9pgIi/+pEU0IPRfpxi3vwmzzyeS4gdrLPT8omHZixurSQb06KPqgMR562dj5hA8VyRNDzqLzUCQ==',
  ].join(''),
  'base64',
);

/** Every recipient has one, under a key that does not exist. */
const MAILBOXES: RewrittenMail['mailboxes'] = new Map(
  TO.map((address) => [
    address,
    {
      password: null,
      response: {
        kind: 'ready',
        senderLanguage: 'en',
        partnerLanguage: 'en',
        servers: ['dmz'],
        stream: '',
        password: 1,
        isNew: true,
        isRenewed: false,
        hasOwnPassword: false,
        sharedBy: 'alice@example.org',
        delivery: 'sender',
        url: 'https://mail.example.org/',
        keepDays: 90,
        announceAtMs: null,
        record: {
          v: 1,
          mailbox: '0'.repeat(32),
          series: 1,
          lock: null,
          language: 'en',
          isClosed: false,
          changes: 1,
          publicKey: Buffer.from(newBoxKey().publicKey).toString('base64url'),
        },
      },
    },
  ]),
);

const optional = <T>(...values: T[]) => fc.constantFrom(undefined, ...values);
const conditions = fc.record({
  when: fc.constantFrom<object>({ always: true }, { content: { words: [SECRET], unreadable: 'no-match' } }),
  /** An earlier rule in monitor mode would deliver the message unchanged. */
  isMonitored: fc.boolean(),
  // There are no passwords, so a PDF stops the whole message.
  methods: fc.constantFrom(
    ['smime'],
    ['smime', 'openpgp'],
    ['openpgp', 'smime'],
    ['openpgp'],
    ['smime', 'pdf'],
    ['smime', 'webmail'],
    ['webmail'],
    ['smime', 'tls'],
    ['tls', 'webmail'],
  ),
  /** `failed`: the message has come back from the queue. */
  tls: fc.constantFrom('dane', 'none', 'lookup fails', 'failed'),
  otherwise: fc.constantFrom('back-to-sender', 'hold'),
  sign: fc.boolean(),
  form: optional('opaque'),
  timeStamp: optional('if-possible', 'required'),
  attachKeys: fc.boolean(),
  signingKeys: fc.constantFrom('present', 'present', 'none', 'fails'),
  signature: fc.constantFrom('made', 'made', 'fails'),
  stamp: fc.constantFrom('late', 'not yet', 'fails'),
  /** The state of the recipients' keys at the time of encryption. */
  keysThen: fc.constantFrom('present', 'present', 'gone', 'wrong', 'for signatures'),
});
type Conditions = typeof conditions extends fc.Arbitrary<infer Value> ? Value : never;

const throwUnavailable = (): never => {
  throw new Error('the process is not responding');
};

function createResponder({ signingKeys, stamp, tls, readerFails }: Conditions & { readerFails?: true }) {
  const own = { keyId: 'k', certificate: CERTIFICATE, chain: [], encryptionCertificate: null };
  const responders: Readonly<Record<string, () => unknown>> = {
    signingKeys: () => {
      if (signingKeys === 'fails') throwUnavailable();
      return { smime: signingKeys === 'present' ? own : null, openpgp: null };
    },
    timeStamp: () =>
      stamp === 'fails' ? throwUnavailable() : { token: null, reason: 'refused', isLate: stamp === 'late' },
    letterhead: () => buildLetterhead(EMPTY_TEMPLATE, undefined, 'example.org', 'en'),
    takeAlertQuota: () => ({ kind: 'send' }),
    tlsMethod: () => ({
      level: tls === 'dane' ? tls : null,
      cause: '',
      ...(tls === 'lookup fails' && { error: tls }),
    }),
    keysToSend: () => ({ certificates: [CERTIFICATE], openPgp: [] }),
  };
  return async (request: string, params: unknown): Promise<unknown> =>
    request === 'readDocuments' && !readerFails
      ? documents.read(params as DocumentRequest)
      : (responders[request] ?? throwUnavailable)();
}

function factsOnRetry(facts: FactsResponse, keysThen: Conditions['keysThen']): FactsResponse {
  if (keysThen === 'present') return facts;
  const key = { gone: null, wrong: Buffer.from('no key at all'), 'for signatures': ED25519 }[keysThen];
  const recipients = facts.recipients.map((recipient) => ({
    ...recipient,
    certificate: key,
    openPgpKey: key,
  }));
  return { ...facts, recipients };
}

function createRuleSet({
  when,
  isMonitored,
  methods,
  otherwise,
  sign,
  form,
  timeStamp,
  attachKeys,
}: Conditions) {
  const signAction = { do: 'sign', ...(form && { form }), ...(timeStamp && { timeStamp }) };
  const encrypt = { do: 'encrypt', methods, otherwise };
  const unchanged = [{ actions: [{ do: 'nothing' }] }];
  const actions = [...(sign ? [signAction] : []), encrypt, ...(attachKeys ? [{ do: 'attachKeys' }] : [])];
  const parsedRules = parseRuleSet({
    version: 1,
    rules: [
      ...(isMonitored ? [{ name: 'monitor', monitor: true, when, passes: unchanged }] : []),
      { name: 'x', when, passes: [{ actions }] },
      { name: 'rest', when: { always: true }, passes: unchanged },
    ],
  });
  assert.ok('ruleSet' in parsedRules);
  return parsedRules.ruleSet;
}

async function queueCopies(
  given: Conditions,
  layout: PipelinePorts['settings']['layout'],
  message = MAIL,
  ruleSet = createRuleSet(given),
): Promise<QueueCopy[]> {
  const queued: QueueCopy[] = [];
  const ports = {
    settings: {
      layout,
      node: 'gateway-1',
      hostname: 'gw.example.org',
      isRendererEnabled: false,
      upstreamGatewayListeners: [],
    },
    callMain: createResponder(given),
    keys: {
      sign: async () => (given.signature === 'made' ? Buffer.alloc(64, 1) : throwUnavailable()),
      mac: async () => Buffer.alloc(32, 1),
    },
    queue: { write: async (copies: readonly QueueCopy[]) => void queued.push(...copies) },
    progressEntries: new Set(),
  } as unknown as PipelinePorts;
  const header = {
    v: 1,
    spoolId: 'gateway-1.1.0123456789ABCDEFGHJKMNPQRS',
    envelope: { sender: 'alice@example.org', recipients: TO.map((address) => ({ address })), dsn: {} },
    session: { zone: 'inside', listener: 'inside', receivedAtMs: 0, tls: null },
    ...(given.tls === 'failed' && { tlsFailure: 'expired' }),
  } as unknown as SpoolHeader;
  const parsed = parseMail({ header, octets: toOctets(Buffer.from(message)) });
  assert.ok(parsed.kind === 'continue');
  const policy = { ruleSet: compileRuleSet(ruleSet) };
  const answerFactsRequest = async (request: object) => ({
    facts: factsAbout(request as FactsRequest),
    policy,
    getPolicy: () => policy,
  });
  const { mail, facts } = await classify(parsed.value, answerFactsRequest, () =>
    assert.fail('no directory here'),
  );
  const decrypted = await decryptMessage(mail, facts, () => ruleSet, ports);
  const searched = await withContentFindings(decrypted, () => policy.ruleSet, ports.callMain);
  const planned = {
    ...searched,
    ...planWithFloors(
      await withTlsFacts(searched, { facts, getPolicy: () => policy }, ports),
      () => policy.ruleSet,
    ),
  };
  const commands = new Set<string>();
  const settings = {
    commands: () => commands,
    autocrypt: true,
    detachKeys: () => false,
    unpackWinmail: () => undefined,
  };
  try {
    const stamped = await rewriteGroups(
      planned,
      { passwords: new Map(), mailboxes: MAILBOXES },
      facts,
      settings,
      ports,
    );
    const protectedMail = await protectMessage(stamped, factsOnRetry(facts, given.keysThen), commands, ports);
    await enqueueMessage(protectedMail, false, ports);
  } catch (error) {
    // It stays in the spool and is retried.
    assert.ok(error instanceof Error);
  }
  return queued;
}

const folder = sendFolder();
const documents = createDocumentProcesses();
before(() => {
  mkdirSync(dirname(folder.layout.spoolPublicKey), { recursive: true });
  writeFileSync(folder.layout.spoolPublicKey, newBoxKey().publicKey);
});
after(async () => {
  await documents.stop();
  await folder.writer.close();
  folder.remove();
});

describe('a message whose rule requires encryption', () => {
  it('is sent encrypted or not at all, whatever fails', async () => {
    let encryptedCount = 0;
    let webmailCount = 0;
    let tlsBoundCount = 0;
    const check = async (given: Conditions): Promise<void> => {
      for (const { header, chunks } of await queueCopies(given, folder.layout)) {
        if (header.tls) {
          tlsBoundCount += 1;
          assert.equal(given.tls, 'dane');
          assert.equal(header.tls.level, 'dane');
          assert.equal(header.ignoresTlsDemands, undefined);
          assert.equal(header.envelope.dsn.ret, 'HDRS');
          assert.ok(existsSync(originalFilePath(folder.layout, header.queueId)));
          continue;
        }
        const text = Buffer.from(concatChunks(chunks)).toString('latin1');
        assert.ok(!text.includes(SECRET));
        assert.ok(!text.includes(Buffer.from(SECRET).toString('base64').slice(4, 16)));
        if (
          header.kind !== 'mail' ||
          header.envelope.recipients.every(({ address }) => address.startsWith('alice@'))
        )
          continue;
        if (header.webmail) {
          webmailCount += 1;
          assert.ok(!text.includes('Offer'), 'the subject appears only in the webmail mailbox');
        } else if (/enveloped-?data|multipart\/encrypted/i.test(text)) encryptedCount += 1;
        else assert.match(text, /\.p7b|\.asc/, 'only keys leave unencrypted');
      }
    };
    await fc.assert(fc.property(conditions, check), { seed: SEED, numRuns: RUNS });
    assert.ok(encryptedCount > 10, `${encryptedCount} messages were sent encrypted`);
    assert.ok(tlsBoundCount > 2, `${tlsBoundCount} messages were bound to TLS`);
    assert.ok(webmailCount > 10, `${webmailCount} messages were sent to a webmail mailbox`);
  });
});

describe('a message that has come back after TLS failed', () => {
  it('gets new queue IDs, and is not exempt from the domain’s TLS policy', async () => {
    const given = {
      when: { always: true },
      methods: ['tls', 'smime'],
      otherwise: 'clear',
      keysThen: 'present',
    } as unknown as Conditions;
    const queueWithTls = async (tls: Conditions['tls']): Promise<QueueCopy[]> =>
      (await queueCopies({ ...given, tls }, folder.layout)).filter(({ header }) => header.kind !== 'notice');
    const first = await queueWithTls('dane');
    const second = await queueWithTls('failed');
    assert.deepEqual(
      first.map(({ header }) => header.envelope.recipients.length),
      [3],
    );
    assert.deepEqual(
      second.map(({ header }) => ({ kind: header.kind, to: header.envelope.recipients[0]?.address })),
      [
        { kind: 'mail', to: TO[0] },
        { kind: 'dsn', to: 'alice@example.org' },
      ],
    );
    for (const { header } of second) assert.equal(header.ignoresTlsDemands, undefined);
    const unbound = await queueWithTls('none');
    assert.notEqual(second[0]?.header.queueId, unbound[0]?.header.queueId);
    // A gateway that takes the message over recognises a deleted copy by the end of its id.
    for (const { queueId, spoolId, envelope } of [first[0]!.header, second[0]!.header]) {
      const usualQueueId = buildQueueId(
        spoolId,
        0,
        envelope.recipients.map(({ address }) => address),
      );
      assert.equal(queueId.split('.').at(-1), usualQueueId.split('.').at(-1));
    }
  });
});

describe('a message that looks exempt from encryption', () => {
  const working = { signingKeys: 'present', signature: 'made', keysThen: 'present' } as Conditions;
  const ENCRYPT = { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' };
  const NOTHING = { do: 'nothing' };
  const pdf = { attachment: { name: '*.pdf' } };
  let samples: Disguises;
  before(() => {
    samples = disguises(SECRET);
  });

  function rules(when: object, first: object, rest: object, settings = {}): RuleSet {
    const rule = (name: string, condition: object, action: object) => ({
      name,
      when: condition,
      passes: [{ actions: [action] }],
    });
    const parsedRules = parseRuleSet({
      version: 1,
      ...settings,
      rules: [rule('first', when, first), rule('rest', { always: true }, rest)],
    });
    assert.ok('ruleSet' in parsedRules);
    return parsedRules.ruleSet;
  }

  /** What each external recipient gets. Only Bob has a certificate. */
  async function listDeliveredTexts(entity: string, ruleSet: RuleSet): Promise<string[]> {
    const copies = await queueCopies(
      working,
      folder.layout,
      `${HEADER}MIME-Version: 1.0\r\n${entity}\r\n`,
      ruleSet,
    );
    return copies.flatMap(({ header, chunks }) => {
      const text = Buffer.from(concatChunks(chunks)).toString('latin1');
      const isEnveloped = /smime-type=enveloped-data/.test(text) && !text.includes(entity.slice(-60));
      const form = text.includes(entity) ? 'unchanged' : isEnveloped ? 'encrypted' : 'changed';
      const external = header.envelope.recipients.filter(({ address }) => TO.includes(address));
      return external.map(({ address }) => `${address.split('@')[0]} ${form}`);
    });
  }

  const assertNeverUnencrypted = (
    messages: fc.Arbitrary<string>,
    ruleSets: readonly RuleSet[],
  ): Promise<void> =>
    fc.assert(
      fc.property(messages, fc.constantFrom(...ruleSets), async (entity, ruleSet) => {
        assert.deepEqual(await listDeliveredTexts(entity, ruleSet), ['bob encrypted']);
      }),
      { seed: SEED, numRuns: RUNS },
    );
  const UNCHANGED = ['bob unchanged', 'pat unchanged', 'nobody unchanged'];

  it('counts as already encrypted only if all of it is', async () => {
    const ruleSets = [
      rules({ always: true }, ENCRYPT, ENCRYPT),
      rules({ isEncrypted: true }, NOTHING, ENCRYPT),
    ];
    await assertNeverUnencrypted(samples.falselyEncrypted, ruleSets);
    for (const entity of samples.encrypted)
      assert.deepEqual(await listDeliveredTexts(entity, ruleSets[0]!), UNCHANGED);
  });

  it('counts as a meeting request only if it is nothing else', async () => {
    const ruleSets = [
      rules({ always: true }, ENCRYPT, ENCRYPT, { meetingRequests: 'untouched' }),
      rules({ isCalendar: true }, NOTHING, ENCRYPT),
    ];
    await assertNeverUnencrypted(samples.falseMeeting, ruleSets);
    for (const ruleSet of ruleSets)
      assert.deepEqual(
        await listDeliveredTexts(part('text/calendar', calendar('REQUEST')), ruleSet),
        UNCHANGED,
      );
  });

  it('counts as free of a phrase only if all of it has been read', async () => {
    const phrase = { content: { words: [SECRET], unreadable: 'match' } };
    const ruleSets = [rules(phrase, ENCRYPT, NOTHING), rules({ not: phrase }, NOTHING, ENCRYPT)];
    await assertNeverUnencrypted(
      fc.oneof(samples.falselyEncrypted, samples.falseMeeting, samples.wrappedPdf),
      ruleSets,
    );
    for (const ruleSet of ruleSets)
      assert.deepEqual(await listDeliveredTexts(part('text/plain', 'Hello'), ruleSet), UNCHANGED);
  });

  it('waits for the document reader, unless only a monitor rule needs it', async () => {
    const given = { ...working, readerFails: true };
    const message = `${HEADER}${part('application/pdf', '%PDF-1.4')}\r\n`;
    const ruleSet = rules({ content: { words: [SECRET], unreadable: 'no-match' } }, ENCRYPT, NOTHING);
    await assert.rejects(queueCopies(given, folder.layout, message, ruleSet), /is not responding/);
    const monitored = { ...ruleSet, rules: ruleSet.rules.with(0, { ...ruleSet.rules[0]!, monitor: true }) };
    assert.notDeepEqual(await queueCopies(given, folder.layout, message, monitored), []);
  });

  it('counts as having no attachment only if no wrapper can hold one', async () => {
    const ruleSets = [
      rules(pdf, ENCRYPT, NOTHING),
      rules({ not: pdf }, NOTHING, ENCRYPT),
      rules({ attachment: { any: false } }, NOTHING, ENCRYPT),
    ];
    await assertNeverUnencrypted(samples.wrappedPdf, ruleSets);
    for (const ruleSet of ruleSets)
      assert.deepEqual(await listDeliveredTexts(part('text/plain', SECRET), ruleSet), UNCHANGED);
  });
});

describe('a recipient whom the preview showed with a lock', () => {
  const encryption = fc.record({
    do: fc.constant('encrypt'),
    methods: fc.shuffledSubarray(['smime', 'tls', 'webmail'], { minLength: 1 }),
    otherwise: fc.constantFrom('clear', 'clear', 'back-to-sender', 'hold'),
  });
  const rule = fc.record({
    when: fc.constantFrom<object>(
      { command: 'secure' },
      { not: { command: 'secure' } },
      { subjectContains: 'Offer' },
      { content: { words: [SECRET], unreadable: 'no-match' } },
      { not: { content: { words: [SECRET], unreadable: 'no-match' } } },
      ...TO.map((recipient) => ({ recipient })),
    ),
    action: fc.oneof(encryption, encryption, fc.constantFrom({ do: 'nothing' }, { do: 'sign' })),
  });
  const ruleSets = fc
    .record({
      rules: fc.array(rule, { maxLength: 3 }),
      last: fc.oneof(encryption, fc.constant({ do: 'nothing' })),
      commandsMayUnprotect: fc.boolean(),
    })
    .map(({ rules, last, commandsMayUnprotect }) => {
      const parsedRules = parseRuleSet({
        version: 1,
        commands: { secure: ['secure'] },
        commandsMayUnprotect,
        rules: [...rules, { when: { always: true }, action: last }].map(({ when, action }, index) => ({
          name: `rule ${index}`,
          when,
          passes: [{ actions: [action] }],
        })),
      });
      assert.ok('ruleSet' in parsedRules, JSON.stringify(parsedRules));
      return parsedRules.ruleSet;
    });
  const scenario = fc.record({
    /** The rules when the preview starts, while it is computed, and when the message is sent. */
    rules: fc.tuple(ruleSets, ruleSets, ruleSets),
    changesDuringPreview: fc.boolean(),
    previewedTls: fc.constantFrom('dane', 'none', 'lookup fails'),
    visibleCount: fc.integer({ min: 0, max: TO.length }),
    encrypt: fc.boolean(),
    given: conditions,
  });

  it('never gets the message unencrypted, whatever has changed or fails by then', async () => {
    const counts = { locked: 0, unlockedAndPlain: 0 };
    await fc.assert(
      fc.asyncProperty(scenario, async (values) => {
        const { rules, changesDuringPreview, previewedTls, visibleCount, encrypt, given } = values;
        let requestCount = 0;
        const to = TO.slice(0, visibleCount);
        const bcc = TO.slice(visibleCount);
        const lookUp = createResponder({ ...given, tls: previewedTls });
        const { header, recipients } = await previewDraft(
          { from: 'alice@example.org', to, cc: [], bcc, subject: 'Offer', encrypt },
          {
            async requestFacts(request) {
              const policy = {
                ruleSet: compileRuleSet(rules[changesDuringPreview && requestCount++ ? 1 : 0]),
              };
              return { facts: factsAbout(request), policy, getPolicy: () => policy };
            },
            callMain: (name, params) => (name === 'keySources' ? { sources: [] } : lookUp(name, params)),
            hostname: 'gw.example.org',
            atMs: 0,
          },
        );
        assert.ok(!bcc.some((address) => header?.includes(address)), 'the header names a Bcc recipient');
        const locked = recipients.filter(({ result }) => isLocked(result)).map(({ address }) => address);
        counts.locked += locked.length;
        const message = header === null ? MAIL : `X-Sealgate-Encrypt: ${header}\r\n${MAIL}`;
        for (const queued of await queueCopies(given, folder.layout, message, rules[2])) {
          if (queued.header.tls || !Buffer.from(concatChunks(queued.chunks)).includes(SECRET)) continue;
          const readers = queued.header.envelope.recipients.map(({ address }) => address);
          assert.ok(!readers.some((address) => locked.includes(address)), `${readers} can read it`);
          if (header !== null && readers.some((address) => TO.includes(address)))
            counts.unlockedAndPlain += 1;
        }
      }),
      { seed: SEED, numRuns: 400 },
    );
    assert.ok(counts.locked > 200 && counts.unlockedAndPlain > 5, JSON.stringify(counts));
  });
});
