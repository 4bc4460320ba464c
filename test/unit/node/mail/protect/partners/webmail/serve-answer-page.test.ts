/** What the answer page records and says, whatever has happened to the message meanwhile. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { describe, it } from 'node:test';
import { senderAnswersStream } from '#domain/mail/quarantine/sender-answers.ts';
import { messageStatusDecider, messageStatusStream } from '#domain/partners/webmail/message-status.ts';
import type { SenderQuestion } from '#domain/policy/questions.ts';
import { waitingItemId } from '#node/mail/protect/partners/webmail/sender-requests.ts';
import { answerPageHandler } from '#node/mail/protect/partners/webmail/serve-answer-page.ts';
import { expireQuestions, questionId, readAnswers, recordAnswer } from '#node/mail/questions/answers.ts';
import { createQuestionLink } from '#node/mail/questions/question-link.ts';
import { DEFAULT_BRANDING } from '#node/partners/page-kit/frame.ts';
import { answerPage } from '#node/partners/webmail/pages/answer-page.ts';
import { ANSWER_PAGE } from '#node/partners/webmail/protocol/answer-page.ts';
import { createPageLink } from '#node/partners/webmail-accounts/page-token.ts';
import { openRecallToken } from '#node/partners/webmail-accounts/recall-offer.ts';
import { createTokenOperations } from '#node/pki/keys/process/sealed-tokens.ts';
import { execute, nodeMeta } from '#node/storage/ledger/execute.ts';
import type { SentRecipient } from '#node/storage/trace/sent-messages.ts';
import { memoryLedger } from '#test/support/node/pki/keys/running-keys.ts';

const spoolId = 'gateway.1.M';
const author = 'keller@example.org';
const recipient = 'Anna.Berg@gmial.com';
const TYPO = { topic: 'address', doubt: 'look-alike', recipient, suggestion: 'anna.berg@gmail.com' } as const;
const TYPO_ID = questionId(spoolId, 'address', recipient.toLowerCase());
const EXPIRES_AT_MS = 1000;

type Copy = Partial<SentRecipient>;
const ASKING: Copy = { status: 'waiting', waitCause: 'sender' };
const DELIVERED: Copy = { status: 'sent', delivery: { state: 'delivered' } };
const FAILED: Copy = { status: 'not-sent', delivery: { state: 'failed', cause: 'notAccepted' } };

const keys = createTokenOperations({
  getOrCreateSecret: async (name: string) => hash('sha256', name, 'buffer'),
} as never);
const getToken = (link: string): string => link.slice(link.lastIndexOf('/') + 1);

/** The trace shows `before` until there is an answer, and then `after`. Null stands for no trace. */
async function setUp(
  before: Copy[] | null,
  after = before,
  question: SenderQuestion = TYPO,
  subject = 'Results',
) {
  const ledger = memoryLedger();
  const listEvents = () => ledger.events.get(senderAnswersStream(spoolId)) ?? [];
  const clock = { nowMs: 0 };
  async function byId() {
    const copies = listEvents().length === 0 ? before : after;
    if (copies === null) throw new Error('the message traces are unavailable');
    return {
      spoolId,
      atMs: 0,
      recipients: copies.map((copy) => ({ address: recipient, ...copy }) as SentRecipient),
    };
  }
  const ports = { ledger, keys, node: 'gateway', nowMs: () => clock.nowMs, sentMessages: { byId } };
  const input = {
    webmailUrl: 'https://mail.example.org/',
    spoolId,
    author,
    subject,
    expiresAtMs: EXPIRES_AT_MS,
    question,
  };
  const token = getToken(await createQuestionLink(keys, input));
  async function visit(answer?: 'send' | 'discard'): Promise<string> {
    const view = ANSWER_PAGE.result.parse(await answerPageHandler(ports).run({ token, answer }));
    assert.ok(view.kind === 'question');
    return answerPage(
      { language: 'en', branding: DEFAULT_BRANDING, root: '../', returnPath: null },
      view,
      'path',
      answer,
    );
  }
  return { ports, clock, token, visit, listEvents };
}

describe('an answer', () => {
  it('is recorded once, by a POST, and without the recipient', async () => {
    const { visit, listEvents } = await setUp([ASKING], [DELIVERED]);
    assert.match(
      await visit(),
      /@<mark>gmial<\/mark>.*@<mark>gmail<\/mark>.*>Send to Anna\.Berg@gmial\.com</s,
    );
    assert.deepEqual(listEvents(), []);
    assert.match(await visit('send'), /You confirmed the address.*has been delivered to/s);
    assert.doesNotMatch(await visit('send'), /changed nothing|<button/);
    assert.match(await visit('discard'), /changed nothing.*You confirmed the address/s);
    assert.deepEqual(
      listEvents().map(({ actor, payload }) => [actor, JSON.parse(Buffer.from(payload).toString())]),
      [[`sender/${author}`, { questions: [TYPO_ID], answer: 'send', at: 0 }]],
    );
  });

  it('stands against one that is given at the same time', async () => {
    const { ports } = await setUp(null);
    const [, answer] = await Promise.all([
      expireQuestions(ports, spoolId, [TYPO_ID]),
      recordAnswer(ports, { spoolId, question: TYPO_ID, answer: 'send', author: 'alice@example.org' }),
    ]);
    assert.equal(answer, 'expired');
    assert.deepEqual([...(await readAnswers(ports.ledger, spoolId))], [[TYPO_ID, 'expired']]);
  });

  it('is recorded without a trace, and the page then claims no result', async () => {
    const { visit, listEvents } = await setUp(null);
    assert.match(await visit('discard'), /You chose not to send.*cannot be shown/s);
    assert.equal(listEvents().length, 1);
  });

  it('is not recorded after the deadline', async () => {
    const { visit, listEvents, clock } = await setUp([ASKING]);
    clock.nowMs = EXPIRES_AT_MS;
    assert.match(await visit('send'), /The time to answer has passed/);
    assert.deepEqual(listEvents(), []);
  });

  it('fails if the event log is not writable', async () => {
    const { visit, ports } = await setUp([ASKING]);
    Object.assign(ports.ledger, {
      append: () => Promise.reject(Object.assign(new Error(), { code: 'no-quorum' })),
    });
    await assert.rejects(visit('send'), { code: 'no-quorum' });
  });

  it('does not hide that an operator released the message at the same moment', async () => {
    const { visit } = await setUp([ASKING], [DELIVERED]);
    assert.match(
      await visit('discard'),
      /You chose not to send.*role="alert">The message has been delivered/s,
    );
  });

  it('to a list leaves the question about an address open', async () => {
    const { visit, ports } = await setUp([ASKING, ASKING, ASKING], [DELIVERED, DELIVERED, ASKING], {
      topic: 'list',
      count: 3,
    });
    assert.match(
      await visit('send'),
      /Not sent so far<\/dt><dd>1<.*Delivered<\/dt><dd>2<.*another question/s,
    );
    assert.deepEqual(
      [...(await readAnswers(ports.ledger, spoolId)).keys()],
      [questionId(spoolId, 'list', recipient)],
    );
  });
});

describe('a question is closed', () => {
  const CASES: readonly (readonly [string, Copy, RegExp])[] = [
    ['released', { status: 'sent', delivery: { state: 'waiting' } }, /has been released for delivery/],
    ['delivered', DELIVERED, /has been delivered/],
    ['recalled from webmail', { status: 'sent', isRecalled: true }, /has been recalled/],
    ['bounced or deleted', FAILED, /was not delivered/],
    ['held for an invitation', { status: 'waiting', waitCause: 'invitation' }, /choose a password/],
  ];
  for (const [name, copy, text] of CASES) {
    it(`once the copy has been ${name}`, async () => {
      const { visit, listEvents } = await setUp([copy]);
      assert.doesNotMatch(await visit(), /<button/);
      assert.match(await visit('discard'), text);
      assert.deepEqual(listEvents(), []);
    });
  }

  it('once the waiting copy has been recalled', async () => {
    const { visit, listEvents, ports } = await setUp([ASKING]);
    const recall = {
      type: 'RecallMessage',
      recipient,
      sender: author,
      servers: [],
      by: 'sender',
      at: 0,
    } as const;
    const stream = messageStatusStream(waitingItemId(spoolId, recipient));
    await execute(ports.ledger, messageStatusDecider, stream, recall, nodeMeta('gateway', 'recall', '', 0));
    assert.match(await visit('send'), /changed nothing.*has been recalled/s);
    assert.deepEqual(listEvents(), []);
  });
});

describe('a token', () => {
  it('works only on its own page', async () => {
    const { ports, token } = await setUp([ASKING]);
    assert.equal(await openRecallToken(keys, token), null);
    const recallToken = getToken(await createPageLink(keys, '', 'recall', [spoolId, author, 'Results']));
    assert.notEqual(await openRecallToken(keys, recallToken), null);
    assert.deepEqual(await answerPageHandler(ports).run({ token: recallToken, answer: 'send' }), {
      kind: 'invalid',
    });
  });

  it('holds the longest addresses, and a subject that stays text', async () => {
    const address = (letter: string): string => `${letter.repeat(64)}@${'d'.repeat(185)}.com`;
    const question = { ...TYPO, recipient: address('a'), suggestion: address('b') };
    const { visit } = await setUp(null, null, question, `<b>${'病'.repeat(200)}`);
    assert.match(await visit(), /<bdi>&lt;b&gt;病{57}…</);
  });
});
