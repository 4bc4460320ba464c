/** Whose later messages a hidden subject applies to, and how a bounce explains it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describeHiddenSubject } from '#node/mail/pipeline/rewrite/hidden-subject.ts';
import {
  ALICE,
  CheckedPipeline,
  type Scenario,
  SUBJECT,
} from '#test/support/node/mail/pipeline/checked-pipeline.ts';

const BOB = 'bob@partner.example';

async function describeFor(scenario: Partial<Scenario>, otherwise = 'back-to-sender') {
  using pipeline = new CheckedPipeline();
  const passes = [{ actions: [{ do: 'encrypt', methods: ['smime', 'pdf'], otherwise, headers: 'hidden' }] }];
  const { mail, context } = await pipeline.decide({ to: [BOB], passes, ...scenario });
  return describeHiddenSubject(mail, context);
}

it('a hidden subject applies to everyone if the rule would have hidden it from any recipient', async () => {
  assert.equal((await describeFor({ when: { sender: ALICE } }))?.reach, 'everyone');
  const byKeyword = { all: [{ recipient: BOB }, { subjectContains: 'biopsy' }] };
  assert.equal((await describeFor({ when: byKeyword }))?.reach, 'everyone');
});

it('a hidden subject applies only to the recipients of a rule for certain recipients', async () => {
  const hidden = await describeFor({ when: { recipient: '*@partner.example' } });
  assert.equal(hidden?.reach, 'recipients');
  assert.deepEqual(hidden?.recipients, [BOB]);
});

it('a hidden subject is not remembered if the rule allows unencrypted delivery as a fallback', async () => {
  assert.equal(await describeFor({}, 'clear'), undefined);
});

it('a hidden subject has the same origin in each part of a split message, unless the subject differs', async () => {
  const readOrigin = async (to: string, subject: string, id = '<1@example.org>') =>
    (await describeFor({ to: [to], text: `From: ${ALICE}\nMessage-ID: ${id}\nSubject: ${subject}\n\n` }))
      ?.origin;
  const first = await readOrigin(BOB, SUBJECT);
  assert.equal(await readOrigin('eve@partner.example', SUBJECT), first);
  assert.notEqual(await readOrigin(BOB, `Re: ${SUBJECT}`), first);
  assert.notEqual(await readOrigin(BOB, SUBJECT, '<2@example.org>'), first);
});

it('a hidden subject is named as the cause in the bounce of a later message', async () => {
  using pipeline = new CheckedPipeline();
  const passes = [{ actions: [{ do: 'nothing' }] }];
  const decided = await pipeline.decide({
    to: ['eve@partner.example'],
    passes,
    facts: { repeatsHiddenSubject: true },
  });
  const { queued } = await pipeline.enqueue(await pipeline.protect(decided));
  assert.deepEqual(
    queued.map(({ to }) => to),
    [[ALICE]],
  );
  assert.match(queued[0].text.replace(/\s+/g, ' '), /subject of an earlier confidential message/);
});
