/**
 * The add-in's shared core, with a fake mail client and a fake network.
 * A lock is the icon that shows that a recipient will get the message encrypted.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import ts from 'typescript';
import { formatPreviewedValue } from '#domain/mail/encrypt-header.ts';

const SOURCE = readFileSync('node/partners/add-in/assets/core/session.js', 'utf8');
const ALICE = 'alice@example.org';
const SAM = 'sam@partner.example';
const TOM = 'tom@partner.example';
const PRIVATE = 'alice@home.example';

interface PreviewRequest {
  readonly to: string[];
  readonly cc: string[];
  readonly bcc: string[];
  readonly encrypt: boolean;
}

const loadCore = (fetch?: unknown) => new Function('fetch', `${SOURCE}; return SealgateAddIn;`)(fetch);
const lockedAddresses = (view: { recipients: { address: string; isLocked: boolean }[] }): string[] =>
  view.recipients.filter(({ isLocked }) => isLocked).map(({ address }) => address);

function createStore(values = new Map<string, unknown>()) {
  return {
    get: async (key: string) => structuredClone(values.get(key)),
    set: async (key: string, value: unknown) => void values.set(key, structuredClone(value)),
  };
}

/** Alice is signed in and writes to Sam, who has a certificate, and to Tom, who has none. */
function setUp(test: TestContext) {
  test.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const results: Record<string, string> = { [SAM]: 'smime', [TOM]: 'unencrypted' };
  const requests: { path: string; body: Record<string, unknown> }[] = [];

  function preview({ to, cc, bcc, encrypt }: PreviewRequest): object {
    const recipients = [...to, ...cc, ...bcc].map((address) => {
      const result = results[address] ?? 'undecided';
      return { address, result: encrypt && result === 'unencrypted' ? 'pdf' : result };
    });
    const unlocked = [...to, ...cc].filter((address) => results[address] !== 'smime');
    if (encrypt) return { recipients, header: 'yes' };
    return {
      recipients,
      header: unlocked.length < recipients.length ? formatPreviewedValue(unlocked) : null,
    };
  }

  const gateway = {
    results,
    requests,
    questions: [] as object[] | null,
    /** Runs before each response, and can delay, fail or replace it. */
    intercept: async (_path: string): Promise<unknown> => undefined,
  };

  async function fetch(url: string, options: { body: string }): Promise<unknown> {
    const path = url.replace('{{base}}api/', '');
    const body = JSON.parse(options.body);
    requests.push({ path, body });
    const isOurs = body.domain === 'example.org';
    const responses: Record<string, () => Response> = {
      status: () => Response.json({ button: isOurs, preview: isOurs }),
      code: () => Response.json({}, { status: 202 }),
      token: () => (body.code === '123456' ? Response.json({ token: 'new' }) : refusal(400, 'wrong-code')),
      preview: () => Response.json({ ...preview(body), questions: gateway.questions }),
    };
    const response = responses[path]!();
    return (await gateway.intercept(path)) ?? response;
  }

  const draft = { from: ALICE, to: [SAM, TOM], cc: [] as string[], bcc: [] as string[], subject: 'Offer' };
  const client = { draft, header: null as string | null, codes: null as string | null };
  const adapter = {
    readDraft: async () => structuredClone(draft),
    readHeader: async () => client.header,
    async writeHeader(value: string | null) {
      client.header = value;
    },
    readCodes: async () => client.codes,
    async writeCodes(value: string | null) {
      client.codes = value;
    },
    profile: createStore(new Map([[`token:${ALICE}`, 'token']])),
    draftState: createStore(),
  };

  /** Lets time pass until the promise is settled, and returns how much with the result. */
  async function measureTime<Result>(
    promise: Promise<Result>,
  ): Promise<{ result: Result; elapsedMs: number }> {
    const start = Date.now();
    const pending = Symbol();
    for (;;) {
      const result = await Promise.race([promise, setImmediate(pending)]);
      if (result !== pending) return { result: result as Result, elapsedMs: Date.now() - start };
      test.mock.timers.tick(50);
    }
  }

  const newSession = () => loadCore(fetch).createSession(adapter);
  return { gateway, client, draft, adapter, session: newSession(), newSession, measureTime };
}

const refusal = (status: number, error: string, headers = {}): Response =>
  Response.json({ error }, { status, headers });
const refuseConnection = () => Promise.reject(new TypeError('NetworkError'));
const hang = () => new Promise(() => {});

describe('the Encrypt button', () => {
  it('needs neither sign-in nor the network once the domain is known', async (t) => {
    const { gateway, client, session } = setUp(t);
    await session.signOut();
    assert.equal((await session.setEncrypt(true)).encrypt, false);
    await session.refresh();
    gateway.intercept = refuseConnection;
    assert.equal((await session.setEncrypt(true)).encrypt, true);
    const view = await session.refresh({ force: true });
    assert.equal(view.hasButton, true);
    assert.equal(view.encrypt, true);
    assert.equal(client.header, 'yes');
    await session.setEncrypt(false);
    assert.equal(client.header, null);
  });

  it('is not offered for another account', async (t) => {
    const { gateway, client, draft, session } = setUp(t);
    draft.from = PRIVATE;
    assert.equal((await session.refresh()).phase, 'other-account');
    assert.equal((await session.setEncrypt(true)).hasButton, false);
    assert.deepEqual(await session.checkSend(), []);
    assert.equal(client.header, null);
    assert.deepEqual(gateway.requests, [{ path: 'status', body: { domain: 'home.example' } }]);
  });

  it('is not undone by a response to an earlier request', async (t) => {
    const { gateway, client, session } = setUp(t);
    gateway.intercept = async (path) => {
      if (path === 'preview') await session.setEncrypt(true);
    };
    assert.deepEqual(lockedAddresses(await session.refresh()), [SAM, TOM]);
    assert.equal(client.header, 'yes');
  });

  it('restores the header of the last preview when it is turned off offline', async (t) => {
    const { gateway, client, session } = setUp(t);
    await session.refresh();
    await session.setEncrypt(true);
    await session.refresh();
    gateway.intercept = refuseConnection;
    await session.setEncrypt(false);
    assert.equal(client.header, `previewed; except=${TOM}`);
    assert.deepEqual(await session.checkSend(), []);
  });
});

describe('the preview', () => {
  it('sends only addresses and the subject, and only after a change', async (t) => {
    const { gateway, client, draft, session } = setUp(t);
    Object.assign(draft, { body: 'Confidential', unresolved: ['Team'] });
    const view = await session.refresh();
    await session.refresh();
    assert.deepEqual(lockedAddresses(view), [SAM]);
    assert.deepEqual(view.recipients.at(-1), { address: 'Team', result: 'undecided', isLocked: false });
    assert.equal(client.header, `previewed; except=${TOM}`);
    assert.deepEqual(gateway.requests.slice(1), [
      {
        path: 'preview',
        body: { from: ALICE, to: [SAM, TOM], cc: [], bcc: [], subject: 'Offer', encrypt: false },
      },
    ]);
  });

  it('shows no lock unless the header is set', async (t) => {
    const { adapter, session } = setUp(t);
    for (const writeHeader of [() => Promise.reject(new Error('refused')), async () => {}]) {
      adapter.writeHeader = writeHeader;
      const view = await session.refresh();
      assert.equal(view.phase, 'header-failed');
      assert.deepEqual(lockedAddresses(view), []);
      assert.deepEqual(lockedAddresses(await session.peek()), []);
      assert.equal((await session.setEncrypt(true)).encrypt, false);
    }
  });

  it('shows no lock for an unknown result, or without a header from the gateway', async (t) => {
    const { gateway, session } = setUp(t);
    await session.refresh();
    for (const [result, header] of [
      ['quantum', 'previewed'],
      ['smime', null],
    ]) {
      const response = Response.json({ recipients: [{ address: SAM, result }], header });
      gateway.intercept = async (path) => (path === 'preview' ? response : undefined);
      const view = await session.refresh({ force: true });
      assert.deepEqual(view.recipients, [{ address: SAM, result: 'undecided', isLocked: false }]);
    }
  });

  it('discards a response that a later one has overtaken', async (t) => {
    const { gateway, client, session } = setUp(t);
    await session.refresh();
    const arrived = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    gateway.intercept = async (path) => {
      if (path !== 'preview') return;
      arrived.resolve();
      await released.promise;
    };
    const slow = session.refresh({ force: true });
    await arrived.promise;
    gateway.intercept = async () => undefined;
    gateway.results[TOM] = 'smime';
    await session.refresh({ force: true });
    released.resolve();
    assert.deepEqual(lockedAddresses(await slow), [SAM, TOM]);
    assert.equal(client.header, 'previewed');
  });

  const failures: [failure: string, phase: string, intercept: () => Promise<unknown>][] = [
    ['a refused connection', 'unreachable', refuseConnection],
    ['a timeout', 'unreachable', hang],
    ['a captive portal', 'unreachable', async () => new Response('<h1>Hotel Wi-Fi</h1>')],
    ['an empty response', 'unreachable', async () => Response.json({})],
    ['a server error', 'unreachable', async () => refusal(503, 'unavailable')],
    ['an expired sign-in', 'signed-out', async () => refusal(401, 'signed-out')],
    ['a refusal because previews are off', 'preview-off', async () => refusal(404, 'disabled')],
    [
      'a refusal for too many recipients',
      'too-many-recipients',
      async () => refusal(400, 'too-many-recipients'),
    ],
  ];
  for (const [failure, phase, intercept] of failures) {
    it(`keeps the header after ${failure}`, async (t) => {
      const { gateway, client, draft, session, measureTime } = setUp(t);
      await session.refresh();
      gateway.intercept = intercept;
      draft.subject = 'Changed';
      const { result: view } = await measureTime<Record<string, unknown>>(session.refresh());
      assert.equal(view.phase, phase);
      assert.deepEqual(view.recipients, []);
      assert.equal(view.hasEarlierLocks, true);
      assert.deepEqual((await measureTime(session.checkSend())).result, []);
      assert.equal(client.header, `previewed; except=${TOM}`);
    });
  }

  it('does not reveal a recipient who is moved to Bcc offline', async (t) => {
    const { gateway, client, draft, session, measureTime } = setUp(t);
    await session.refresh();
    gateway.intercept = hang;
    Object.assign(draft, { to: [SAM], bcc: [TOM] });
    await measureTime(session.checkSend());
    assert.equal(client.header, 'previewed');
  });

  it('waits as long as the rate limit asks', async (t) => {
    const { gateway, session } = setUp(t);
    await session.refresh();
    gateway.intercept = async () => refusal(429, 'rate-limited', { 'Retry-After': '60' });
    await session.refresh({ force: true });
    gateway.intercept = async () => undefined;
    t.mock.timers.tick(59_000);
    assert.equal((await session.refresh({ force: true })).phase, 'rate-limited');
    t.mock.timers.tick(1000);
    assert.equal((await session.refresh({ force: true })).phase, 'ready');
  });

  it('needs a sign-in with the right code', async (t) => {
    const { session } = setUp(t);
    await session.signOut();
    assert.equal(await session.requestCode(), null);
    assert.equal(await session.submitCode('654321'), 'wrong-code');
    assert.equal((await session.refresh()).phase, 'signed-out');
    assert.equal(await session.submitCode(' 123 456'), null);
    assert.deepEqual(lockedAddresses(await session.refresh()), [SAM]);
  });
});

describe('the check before sending', () => {
  const lockLost = [{ kind: 'lock-lost', addresses: [SAM] }];

  it('warns about a bounce, but not about a recipient who was never shown as encrypted', async (t) => {
    const { gateway, session } = setUp(t);
    assert.deepEqual(await session.checkSend(), []);
    gateway.results[TOM] = 'bounce';
    assert.deepEqual(await session.checkSend(), [{ kind: 'bounce', addresses: [TOM] }]);
  });

  it('warns if a recipient that another session showed as encrypted no longer is, even if the gateway then fails', async (t) => {
    const { gateway, draft, session, newSession } = setUp(t);
    await newSession().refresh();
    gateway.results[SAM] = 'unencrypted';
    assert.deepEqual(await session.checkSend(), lockLost);
    gateway.intercept = refuseConnection;
    draft.subject = 'Changed';
    assert.deepEqual(await session.checkSend(), lockLost);
    draft.to = [TOM];
    assert.deepEqual(await session.checkSend(), []);
  });

  for (const to of [[SAM, TOM], [TOM]]) {
    it(`warns if all recipients were last shown as encrypted, and the message now goes to ${to.join(' and ')}`, async (t) => {
      const { draft, session, newSession } = setUp(t);
      draft.to = [SAM];
      await newSession().refresh();
      t.mock.timers.tick(60_000);
      draft.to = to;
      await session.peek();
      assert.deepEqual(await session.checkSend(), [{ kind: 'no-lock', addresses: [TOM] }]);
    });
  }

  it('warns about a new unencrypted recipient until the user has had time to see the preview', async (t) => {
    const { draft, session } = setUp(t);
    draft.to = [SAM];
    await session.refresh();
    draft.to = [SAM, TOM];
    await session.refresh();
    assert.deepEqual(await session.checkSend(), [{ kind: 'no-lock', addresses: [TOM] }]);
    t.mock.timers.tick(1500);
    assert.deepEqual(await session.checkSend(), []);
  });

  it('does not warn about a new recipient who is internal or encrypted', async (t) => {
    const { gateway, draft, session } = setUp(t);
    draft.to = [SAM];
    await session.refresh();
    Object.assign(gateway.results, { [TOM]: 'smime', [ALICE]: 'internal' });
    draft.cc = [TOM, ALICE];
    assert.deepEqual(await session.checkSend(), []);
  });

  it('warns if a recipient of a reopened draft is no longer encrypted', async (t) => {
    const { gateway, client, session } = setUp(t);
    client.header = `previewed; except=${TOM}`;
    gateway.results[SAM] = 'unencrypted';
    assert.deepEqual(await session.checkSend(), lockLost);
  });

  it('warns about lost encryption even if the mail client stalls', async (t) => {
    const { gateway, adapter, session, measureTime } = setUp(t);
    await session.refresh();
    gateway.results[SAM] = 'unencrypted';
    await session.refresh({ force: true });
    Object.assign(adapter, { readDraft: hang });
    assert.deepEqual((await measureTime(session.checkSend())).result, lockLost);
  });

  it('warns after a change to another account, and restores the header after a change back', async (t) => {
    const { gateway, client, draft, session } = setUp(t);
    await session.refresh();
    draft.from = PRIVATE;
    assert.deepEqual(await session.checkSend(), [{ kind: 'other-account', addresses: [PRIVATE] }]);
    assert.equal(client.header, null);
    gateway.intercept = refuseConnection;
    draft.from = ALICE;
    assert.deepEqual(await session.checkSend(), []);
    assert.equal(client.header, `previewed; except=${TOM}`);
  });

  it('warns about newsgroups if the Encrypt button is on', async (t) => {
    const { draft, session } = setUp(t);
    Object.assign(draft, { newsgroups: ['misc.test'] });
    assert.deepEqual(await session.checkSend(), []);
    await session.setEncrypt(true);
    assert.deepEqual(await session.checkSend(), [{ kind: 'newsgroups', addresses: ['misc.test'] }]);
  });

  it('does not wait for a hanging gateway, and ignores its late response', async (t) => {
    const { gateway, client, session, measureTime } = setUp(t);
    await session.refresh();
    const released = Promise.withResolvers<void>();
    gateway.intercept = () => released.promise;
    gateway.results[SAM] = 'unencrypted';
    const { result, elapsedMs } = await measureTime(session.checkSend());
    assert.deepEqual(result, []);
    assert.ok(elapsedMs <= 3000, `${elapsedMs} ms`);
    released.resolve();
    await measureTime(new Promise((resolve) => setTimeout(resolve, 1000)));
    assert.equal(client.header, `previewed; except=${TOM}`);
  });
});

describe('questions about recipients', () => {
  const LOOK_ALIKE = {
    topic: 'address',
    doubt: 'look-alike',
    recipient: TOM,
    code: '2TOM',
    isCertain: false,
  };
  const FIRST_CONTACT = {
    topic: 'address',
    doubt: 'first-contact',
    recipient: SAM,
    code: '3SAM',
    isCertain: false,
  };
  const LIST = { topic: 'list', count: 2, code: '4LIST', isCertain: true };
  const askedOnSend = async (session: { checkSend(): Promise<{ question: { code: string } }[]> }) =>
    (await session.checkSend()).map(({ question }) => question.code);

  it('interrupt sending only if they are certain or about a look-alike, and set no code by themselves', async (t) => {
    const { gateway, client, session } = setUp(t);
    gateway.questions = [LOOK_ALIKE, FIRST_CONTACT, LIST, { topic: 'future', code: '5', isCertain: true }];
    assert.equal((await session.refresh()).questions.length, 3);
    assert.deepEqual(await askedOnSend(session), ['2TOM', '4LIST']);
    assert.equal(client.codes, null);
  });

  it('stay confirmed while the gateway is unreachable or cannot check', async (t) => {
    const { gateway, client, draft, session } = setUp(t);
    gateway.questions = [LOOK_ALIKE, LIST];
    await session.refresh();
    await session.confirm(['2TOM', '4LIST', '9UNKNOWN']);
    assert.deepEqual((await session.refresh({ force: true })).questions, []);
    gateway.questions = null;
    assert.equal((await session.refresh({ force: true })).questions, null);
    gateway.intercept = refuseConnection;
    draft.subject = 'Changed';
    assert.deepEqual(await askedOnSend(session), []);
    assert.equal(client.codes, '2TOM, 4LIST');
  });

  it('lose their confirmation with the recipient, the list or the sender', async (t) => {
    const { gateway, client, draft, session } = setUp(t);
    gateway.questions = [LOOK_ALIKE, FIRST_CONTACT, LIST];
    await session.refresh();
    await session.confirm(['2TOM', '3SAM', '4LIST']);
    draft.to = [SAM];
    gateway.questions = [FIRST_CONTACT, { ...LIST, code: '5OTHER' }];
    assert.deepEqual(await askedOnSend(session), ['5OTHER']);
    assert.equal(client.codes, '3SAM');
    draft.from = PRIVATE;
    await session.checkSend();
    assert.equal(client.codes, null);
  });

  it('are not confirmed by codes that the draft has inherited', async (t) => {
    const { gateway, client, session } = setUp(t);
    gateway.questions = [LOOK_ALIKE];
    client.codes = '2TOM';
    assert.deepEqual(await askedOnSend(session), ['2TOM']);
    assert.equal(client.codes, null);
  });

  it('stay open if the code cannot be set', async (t) => {
    const { gateway, adapter, session } = setUp(t);
    gateway.questions = [LOOK_ALIKE];
    await session.refresh();
    adapter.writeCodes = refuseConnection;
    await assert.rejects(session.confirm(['2TOM']));
    assert.deepEqual(await askedOnSend(session), ['2TOM']);
  });
});

describe('the source and texts of the add-in', () => {
  const readCatalogue = (language: string) =>
    JSON.parse(readFileSync(`locales/${language}/add-in/client.json`, 'utf8'));

  it('has only syntax that classic Outlook runs', () => {
    const compile = (target: ts.ScriptTarget): string =>
      ts.transpileModule(SOURCE, { compilerOptions: { target, removeComments: true } }).outputText;
    assert.equal(compile(ts.ScriptTarget.ES2016), compile(ts.ScriptTarget.ESNext));
    assert.doesNotMatch(compile(ts.ScriptTarget.ESNext), / \? /);
    assert.doesNotMatch(SOURCE, /,\s*\)/);
  });

  it('has every text in every language, with the same placeholders', () => {
    const placeholders = (language: string): string =>
      JSON.stringify(readCatalogue(language), (_key, value) =>
        typeof value === 'string' ? String(value.match(/\{\{\w+\}\}/g)?.sort()) : value,
      );
    for (const language of ['de', 'nl', 'fr'])
      assert.equal(placeholders(language), placeholders('en'), language);
  });

  it('chooses the language by locale, falls back to English, and shortens a long list of addresses', () => {
    const { translator, describeWarning } = loadCore();
    const texts = { en: readCatalogue('en'), de: readCatalogue('de') };
    assert.equal(translator(texts, 'de-CH')('signOut'), 'Abmelden');
    assert.equal(
      describeWarning({ kind: 'bounce', addresses: [...'abcd', '$&', 'f', 'g'] }, translator(texts, 'it')),
      'The message will bounce for: a, b, c, d, $& and 2 more',
    );
  });
});
