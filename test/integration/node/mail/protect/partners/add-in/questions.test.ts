/** The questions about doubtful recipients in a preview, through the API. The history is simulated. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import type { CorrespondentFacts } from '#domain/policy/questions.ts';
import { createConfirmationCode, digestList } from '#node/mail/questions/confirmation-codes.ts';
import type { Draft } from '#node/partners/add-in/port.ts';
import type { CorrespondentsRequest } from '#node/storage/trace/deliveries.ts';
import { EMPTY_DRAFT } from '#test/support/gateway/add-in.ts';
import { type AddInStage, addInStage } from './add-in-stage.ts';

const alice = 'alice@example.org';
const known = 'anna@partner.example';
const typo = 'anna@partnre.example';
const stranger = 'sam@stranger.example';

const HISTORY: Readonly<Record<string, CorrespondentFacts>> = {
  [known]: { isKnown: true },
  [typo]: { isKnown: false, lookAlike: { suggestion: known } },
  'max@partnre.example': { isKnown: false, lookAlike: {} },
};
const DOUBTFUL = { any: [{ lookAlike: true }, { visibleRecipientsOver: 2 }] };
const ENCRYPT = { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender' };

let stage: AddInStage;
let token: string;
let requests: CorrespondentsRequest[];

const rule = (name: string, when: object, action: object) => ({
  name,
  when,
  passes: [{ actions: [action] }],
});
const ask = (when: object, about = 'protected') => rule('Ask', when, { do: 'askSender', about });
const publish = (...rules: object[]) =>
  stage.publish({
    commands: { secure: ['[secure]'] },
    rules: [
      ...rules,
      rule('On request', { command: 'secure' }, ENCRYPT),
      rule('Rest', { always: true }, { do: 'nothing' }),
    ],
  });
const preview = (draft: Partial<Draft>) =>
  stage.preview(token, { from: alice, subject: '[secure] Results', ...draft });
const listCertainty = async (draft: Partial<Draft>) =>
  (await preview(draft)).questions?.map(({ isCertain }) => isCertain);

before(async () => {
  stage = await addInStage();
  await stage.setPreview(true);
  token = await stage.signIn(alice);
});
beforeEach(() => {
  requests = [];
  stage.world.findCorrespondents = async (request) => {
    requests.push(request);
    const recipients = request.recipients.map((address) => HISTORY[address] ?? { isKnown: false });
    return { recipients, isListConfirmed: false };
  };
});
after(() => stage.stop());

describe('the questions in a preview', () => {
  it('have the suggestion and the code, and leave the lock and its header as they are', async () => {
    await publish(ask(DOUBTFUL));
    const typed = 'Anna@Partnre.example';
    const code = await createConfirmationCode(stage.ports.keys, alice, { topic: 'address', recipient: typo });
    assert.deepEqual(await preview({ to: [stranger], bcc: [typed] }), {
      recipients: [stranger, typed].map((address) => ({ address, result: 'pdf' })),
      header: 'previewed',
      questions: [
        { topic: 'address', doubt: 'look-alike', recipient: typed, suggestion: known, isCertain: true, code },
      ],
    });
    assert.deepEqual(
      requests.map(({ author }) => author),
      [alice],
    );
  });

  it('ask once about a list, which consists of the external addresses in To and Cc', async () => {
    await publish(ask(DOUBTFUL));
    const visible = [known, stranger, 'kim@stranger.example'];
    const code = await createConfirmationCode(stage.ports.keys, alice, {
      topic: 'list',
      digest: digestList(visible),
    });
    const draft = { to: ['bea@example.org', known], cc: visible.slice(1), bcc: ['hidden@stranger.example'] };
    assert.deepEqual((await preview(draft)).questions, [{ topic: 'list', count: 3, isCertain: true, code }]);
    assert.deepEqual((await preview({ to: [known], bcc: visible })).questions, []);
  });

  it("leave out an address that resembles only a colleague's correspondent", async () => {
    await publish(ask(DOUBTFUL));
    assert.deepEqual(await listCertainty({ to: ['max@partnre.example'] }), []);
  });

  it('begin with look-alikes', async () => {
    await publish(ask({ firstContact: true }));
    const { questions } = await preview({ to: [stranger, known, typo] });
    assert.deepEqual(
      questions?.map((question) => question.topic === 'address' && question.doubt),
      ['look-alike', 'first-contact'],
    );
  });

  it('are absent for a message that will not be protected, and for a rule in monitor mode', async () => {
    await publish(ask(DOUBTFUL));
    assert.deepEqual(await listCertainty({ to: [typo], subject: 'Lunch' }), []);
    await publish({ ...ask(DOUBTFUL), monitor: true });
    assert.deepEqual(await listCertainty({ to: [typo] }), []);
  });

  it('are uncertain if they depend on the content', async () => {
    const hasFile = { attachment: { name: '*.pdf' } };
    await publish(ask(DOUBTFUL), rule('Files', hasFile, ENCRYPT));
    assert.deepEqual(await listCertainty({ to: [typo], subject: 'Lunch' }), [false]);
    await publish(ask({ all: [hasFile, { lookAlike: true }] }, 'all'));
    assert.deepEqual(await listCertainty({ to: [typo, known], subject: 'Lunch' }), [false]);
  });

  it('are null while the history is unavailable or slow', async () => {
    await publish(ask(DOUBTFUL));
    for (const findCorrespondents of [async () => null, () => new Promise<null>(() => {})]) {
      stage.world.findCorrespondents = findCorrespondents;
      assert.deepEqual(await preview({ to: [typo] }), {
        recipients: [{ address: typo, result: 'pdf' }],
        header: 'previewed',
        questions: null,
      });
    }
  });

  it('reveal nothing about another sender', async () => {
    await publish(ask(DOUBTFUL));
    const response = await stage.post(
      'preview',
      { ...EMPTY_DRAFT, from: 'bea@example.org', to: [typo] },
      token,
    );
    assert.deepEqual(await response.json(), { error: 'not-your-address' });
    assert.deepEqual(requests, []);
  });
});

it('predicts the protection of a rule that tests the history', async () => {
  await publish(rule('New recipients', { firstContact: true }, ENCRYPT));
  const { recipients } = await preview({ to: [known, stranger], subject: 'Lunch' });
  assert.deepEqual(
    recipients.map(({ result }) => result),
    ['unencrypted', 'pdf'],
  );
});
